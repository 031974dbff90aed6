# The findings of nodes and of many chains, in virtual time. tests/tool/chains_test.py has real agents.
artillery_test(health_tests TIER system
  SOURCES finding_codes_test.cpp health_scenarios_test.cpp "${PROJECT_SOURCE_DIR}/tests/worlds/chains/ideal_fleet.cpp"
  LINKS chains artillery_sim_nodes)
target_compile_definitions(health_tests PRIVATE FINDINGS_PAGE="${PROJECT_SOURCE_DIR}/docs/reference/findings.md")
