# Rolling upgrades from a released commit, with real agents. tests/consumer builds the programs in the folders here.
# There is no judge under a sanitizer.
if(NOT TARGET artillery OR NOT TARGET artillery_judge)
  return()
endif()

set(commit 27cdf93)
set(released "${PROJECT_SOURCE_DIR}/build/released/${commit}")  # one for all presets
set(builds "upgrade: the command of ${commit} builds")
add_test(NAME "${builds}" COMMAND bash "${CMAKE_CURRENT_SOURCE_DIR}/build-agent.sh" ${commit} "${released}")
set_tests_properties("${builds}" PROPERTIES FIXTURES_SETUP artillery_released SKIP_RETURN_CODE 77 TIMEOUT 1800
  LABELS upgrade ENVIRONMENT CMAKE_BUILD_PARALLEL_LEVEL=2 ${artillery_computing_tests})

# upgrade_test(<title> <scenario of rolling_upgrade.py> <head or tail>)
function(upgrade_test title scenario first)
  add_test(NAME "upgrade: ${title}"
    COMMAND bash -c [[command -v python3 >/dev/null || { echo "skipped: there is no python3"; exit 77; }; exec python3 -B "$@"]]
      bash "${CMAKE_CURRENT_SOURCE_DIR}/rolling_upgrade.py" ${scenario} --first ${first}
      --released "${released}/artillery" --today $<TARGET_FILE:artillery> --judge $<TARGET_FILE:artillery_judge>)
  set_tests_properties("upgrade: ${title}" PROPERTIES
    FIXTURES_REQUIRED artillery_released SKIP_RETURN_CODE 77 TIMEOUT 180 LABELS upgrade)
endfunction()

upgrade_test("from the head on, and the data then outlives all agents" onto-disks head)
upgrade_test("from the tail on, and the data then outlives all agents" onto-disks tail)
upgrade_test("in memory, and back again from the tail on" and-back tail)
upgrade_test("lifetimes and large values outlive the way back" with-data-model head)
upgrade_test("a chain on disks names the way back, which works" back-from-disks head)
upgrade_test("agents that are killed half-way report the loss and the copies" killed-half-way head)
