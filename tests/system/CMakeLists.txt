# Tests of the product as a whole: installed, packaged, in networks, beside earlier releases, and under faults.
artillery_add_test_folders()
