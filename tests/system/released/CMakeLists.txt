# Data of released commits, and rolling upgrades from them, with real agents. tests/system/consumer builds the programs in the
# folders here. There is no judge under a sanitizer.
if(NOT TARGET artillery OR NOT TARGET artillery_judge)
  return()
endif()

set(python bash -c [[command -v python3 >/dev/null && exec python3 -B "$@" || echo "skipped: there is no python3" && exit 77]] bash)

# stored_data_test(<title> <data set of stored_data.py>)
function(stored_data_test title data)
  set(name "network: directories and a backup of ${title} open whole")
  add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/stored_data.py" $<TARGET_FILE:artillery> ${data})
  set_tests_properties("${name}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "network;system")
endfunction()

# The replicated logs need programs of their release, so the projects in the folders here open them.
if(TARGET artillery_tls)
  stored_data_test(054ca21f 054ca21f)
endif()
stored_data_test("0a508c66 with one chain" 0a508c66/one)
stored_data_test("0a508c66 with many chains" 0a508c66/many)
stored_data_test("247c573c with a lone node" 247c573c/lone)
stored_data_test("247c573c with a chain that has grown" 247c573c/grown)
stored_data_test("247c573c with many chains" 247c573c/many)
stored_data_test("89c64bdb with a lone node" 89c64bdb/lone)
stored_data_test("89c64bdb with a chain that was recovered" 89c64bdb/recovered)
stored_data_test("89c64bdb with many chains" 89c64bdb/many)
if(TARGET artillery_rocksdb_store)
  stored_data_test("0a508c66 with RocksDB" 0a508c66/rocksdb)
  stored_data_test("247c573c with RocksDB" 247c573c/rocksdb)
  stored_data_test("89c64bdb with RocksDB" 89c64bdb/rocksdb)
endif()

# lone_data_test(<program> <commit> <kind of lone_data.py>)
function(lone_data_test program commit kind)
  set(name "network: the directory of a lone node of ${commit} opens whole and grows (${kind})")
  add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/lone_data.py" $<TARGET_FILE:${program}> ${commit} ${kind})
  set_tests_properties("${name}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "network;system")
endfunction()

foreach(commit IN ITEMS 054ca21f 0a508c66)
  lone_data_test(artillery ${commit} built-in)
  if(TARGET artillery_rocksdb_store)
    lone_data_test(artillery ${commit} rocksdb)
  endif()
endforeach()

set(released "${PROJECT_SOURCE_DIR}/build/released")  # one for all presets
if(ARTILLERY_EXAMPLES AND artillery_has_sqlite AND TARGET artillery_admin)
  set(example_of_0a508c66 sqlite)
  set(example_of_247c573c sqlite)
  set(example_of_89c64bdb sqlite)
  lone_data_test(example_sqlite 0a508c66 log)
  # The released examples, with today's library. That of 247c573c is a state_machine, and writes its snapshots as streams.
  foreach(commit IN ITEMS 247c573c 89c64bdb)
    add_executable(sqlite_of_${commit} ${commit}/programs/sqlite.cpp)
    target_link_libraries(sqlite_of_${commit} PRIVATE artillery_admin artillery_node artillery::sqlite)
    artillery_tier(long sqlite_of_${commit})
  endforeach()
endif()
if(ARTILLERY_EXAMPLES AND artillery_has_Rocksdb AND TARGET artillery_admin)  # the targets of examples do not exist yet
  foreach(commit IN ITEMS 247c573c 89c64bdb)
    set(name "network: today's RocksDB example opens the replicated log of ${commit}")
    add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/stored_data.py" $<TARGET_FILE:example_rocksdb> ${commit}/log)
    set_tests_properties("${name}" PROPERTIES SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "network;system")
  endforeach()
endif()
foreach(commit IN ITEMS 27cdf93 054ca21f 0a508c66 247c573c 89c64bdb)
  set(name "upgrade: the command of ${commit} builds")
  add_test(NAME "${name}" COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/build-agent.sh" ${commit} "${released}/${commit}"
    ${example_of_${commit}})
  set_tests_properties("${name}" PROPERTIES FIXTURES_SETUP artillery_${commit} SKIP_RETURN_CODE 77 TIMEOUT 1800
    LABELS "upgrade;long" ENVIRONMENT CMAKE_BUILD_PARALLEL_LEVEL=2 ${artillery_computing_tests})
endforeach()

# upgrade_test(<commit> <title> <scenario of rolling_upgrade.py> <head or tail> [more options…])
function(upgrade_test commit title scenario first)
  set(name "upgrade from ${commit}: ${title}")
  add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/rolling_upgrade.py" ${scenario} --first ${first} ${ARGN}
    --released "${released}/${commit}/artillery" --today $<TARGET_FILE:artillery> --judge $<TARGET_FILE:artillery_judge>)
  set_tests_properties("${name}" PROPERTIES
    FIXTURES_REQUIRED artillery_${commit} SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "upgrade;long")
endfunction()

foreach(commit IN ITEMS 27cdf93 054ca21f)
  upgrade_test(${commit} "from the head on, and the data then outlives all agents" onto-disks head)
  upgrade_test(${commit} "from the tail on, and the data then outlives all agents" onto-disks tail)
  upgrade_test(${commit} "with two spares, and the data then outlives all agents" onto-disks head --spares 2)
  set(name "upgrade from ${commit}: a released agent stays a member beside shared state and events for a group")
  add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/shared_state.py" $<TARGET_FILE:artillery>
    "${released}/${commit}/artillery")
  set_tests_properties("${name}" PROPERTIES
    FIXTURES_REQUIRED artillery_${commit} SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "upgrade;long")
endforeach()
set(name "upgrade from 0a508c66: a released agent reads and relays keys that expire")
add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/expiring_keys.py" $<TARGET_FILE:artillery>
  "${released}/0a508c66/artillery")
set_tests_properties("${name}" PROPERTIES
  FIXTURES_REQUIRED artillery_0a508c66 SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "upgrade;long")
upgrade_test(27cdf93 "in memory, and back again from the tail on" and-back tail)
upgrade_test(27cdf93 "lifetimes and large values outlive the way back" with-data-model head)
upgrade_test(27cdf93 "a chain on disks names the way back, which works" back-from-disks head)
upgrade_test(27cdf93 "agents that are killed half-way report the loss and the copies" killed-half-way head)
upgrade_test(054ca21f "on disks, and back again" on-disks-and-back head)
upgrade_test(054ca21f "appends, large transactions and locks with both releases" mixed-releases head)
foreach(commit IN ITEMS 0a508c66 247c573c 89c64bdb)
  upgrade_test(${commit} "from the head on, and the data then outlives all agents" onto-disks head)
  upgrade_test(${commit} "from the tail on, with two spares" onto-disks tail --spares 2)
  upgrade_test(${commit} "on disks, and back again" on-disks-and-back head)
  upgrade_test(${commit} "four chains at four agents, and locks with both releases" many-chains head --chains 4 --spares 1)
endforeach()
foreach(commit IN ITEMS 247c573c 89c64bdb)
  upgrade_test(${commit} "released procedures work at agents of both releases" procedures head --spares 1)
  upgrade_test(${commit} "released procedures work at agents of both releases, with four chains" procedures head --chains 4 --spares 1)
endforeach()

# log_upgrade_test(<commit> <title> <program with today's library> [--one-way])
function(log_upgrade_test commit title program)
  set(name "upgrade from ${commit}: ${title}")
  add_test(NAME "${name}" COMMAND ${python} "${CMAKE_CURRENT_SOURCE_DIR}/../sqlite/upgrade.py"
    "${released}/${commit}/example_sqlite" $<TARGET_FILE:${program}> ${ARGN})
  set_tests_properties("${name}" PROPERTIES
    FIXTURES_REQUIRED artillery_${commit} SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS "upgrade;long")
endfunction()

if(TARGET sqlite_of_247c573c)
  foreach(commit IN ITEMS 0a508c66 247c573c)
    log_upgrade_test(${commit} "a replicated log, with snapshots between the releases" sqlite_of_247c573c)
    log_upgrade_test(${commit} "a state_machine becomes a disk_state_machine" example_sqlite --one-way)
  endforeach()
  log_upgrade_test(89c64bdb "a replicated log, with snapshots between the releases" sqlite_of_89c64bdb)
  log_upgrade_test(89c64bdb "today's SQLite example replaces the released one" example_sqlite --one-way)
endif()
