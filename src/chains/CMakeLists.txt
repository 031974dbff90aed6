# The core and its parts, without input and output. The simulation of many chains uses them, too.
set(core_sources configs.cpp core.cpp diagnosis.cpp fuller_copy.cpp host_findings.cpp local_health.cpp metrics.cpp operator_calls.cpp
  placement/departure.cpp placement/holder_check.cpp placement/host_list.cpp placement/placement.cpp placement/planner.cpp placement/replica_host.cpp
  placement/fitness_watch.cpp placement/restart_comparison.cpp placement/restored_chains.cpp placement/move_watch.cpp placement/own_row.cpp pending_changes.cpp resize_checks.cpp
  rebuild/inventory.cpp rebuild/rebuild_call.cpp rebuild/rebuild_checks.cpp rebuild/rebuild_plan.cpp rebuild/rebuilt_chains.cpp
  routing/merged_calls.cpp routing/merged_scan.cpp routing/slot_rules.cpp
  table/root_rows.cpp table/rows.cpp table/table_authority.cpp table/table_copy.cpp table/table_guard.cpp
  table/table_writes.cpp backup/replica_swaps.cpp backup/transfer.cpp reports.cpp
  placement/disk_room.cpp placement/service_record.cpp shard_recovery.cpp)
set(io_sources io/chain_route.cpp io/chains.cpp io/chains_driver.cpp io/chains_folder.cpp io/client.cpp io/client_pool.cpp
  io/hosted_replicas.cpp io/replica_port.cpp io/root_table.cpp io/router.cpp io/watch_all.cpp io/backup_transfers.cpp)
set(backup_sources backup/restore_plan.cpp backup/share_filter.cpp io/backup.cpp
  backup/restore_checks.cpp io/chain_restore.cpp io/staged_replica.cpp)
artillery_library(chains SOURCES ${core_sources} ${io_sources} ${backup_sources} LINKS base net membership replication node)
set_source_files_properties(${core_sources} PROPERTIES UNITY_GROUP core)
set_source_files_properties(${io_sources} PROPERTIES UNITY_GROUP io)
set_source_files_properties(${backup_sources} PROPERTIES UNITY_GROUP backup)
set_target_properties(artillery_chains PROPERTIES UNITY_BUILD_MODE GROUP ARTILLERY_CORE_SOURCES "${core_sources}")
