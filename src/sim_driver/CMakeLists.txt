artillery_library(sim_driver SOURCES driver.cpp record_file.cpp LINKS net sim)
