artillery_test(support_tests SOURCES support_test.cpp)
