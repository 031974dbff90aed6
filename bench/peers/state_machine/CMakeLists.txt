# The members of the clusters of bench/state_machine.py and bench/counts.py. README.md describes the benchmarks.
artillery_bench(log_member SOURCES log_member.cpp LINKS chains node replication base)
artillery_bench(bare_member SOURCES bare_member.cpp LINKS net)
add_custom_target(bench_state_machine DEPENDS bench_log_member bench_bare_member)
add_custom_target(bench_counts)
add_dependencies(bench_counts bench_state_machine)

# Only the groups `database` and `resume` need these.
if(TARGET example_rocksdb)
  artillery_bench(rocksdb_fill SOURCES rocksdb_fill.cpp LINKS rocksdb::rocksdb)
  add_dependencies(bench_rocksdb_fill example_rocksdb)
endif()

# `./dev bench state_machine --peers` installs these.
find_library(ARTILLERY_RAFT_LIBRARY raft)
find_library(ARTILLERY_UV_LIBRARY uv)
mark_as_advanced(ARTILLERY_RAFT_LIBRARY ARTILLERY_UV_LIBRARY)
if(ARTILLERY_RAFT_LIBRARY AND ARTILLERY_UV_LIBRARY)
  artillery_bench(raft_member SOURCES raft_member.cpp LINKS ${ARTILLERY_RAFT_LIBRARY} ${ARTILLERY_UV_LIBRARY})
  add_dependencies(bench_state_machine bench_raft_member)
endif()
