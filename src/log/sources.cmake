# The log is part of the library artillery::replication, whose CMakeLists.txt includes this file.
set(log_sources
  config.cpp log_core.cpp
  append/append_pipeline.cpp append/known_term.cpp append/leadership.cpp append/submissions.cpp
  apply/adoption.cpp apply/applier.cpp apply/crash_watch.cpp apply/foreign_data.cpp apply/history_id.cpp
  apply/machine_fitness.cpp apply/machine_worker.cpp apply/state_machine.cpp
  backup/backup_source.cpp backup/log_backup.cpp
  digest/digest_check.cpp digest/digest_schedule.cpp digest/witnesses.cpp
  files/disk_worker.cpp files/file_format.cpp files/file_tree.cpp files/files.cpp files/trace_file.cpp
  io/chain_requests.cpp io/database_load.cpp io/disk_adapter.cpp io/file_copy.cpp io/linked_directory.cpp
  io/log_driver.cpp io/log_inbox.cpp io/log_port.cpp io/log_threads.cpp io/open_database.cpp io/owned_directory.cpp
  io/replicated_log.cpp io/stored_files.cpp io/stream_table.cpp io/user_files.cpp
  io/check/check_state_machine.cpp io/check/checked_machine.cpp io/check/sample_snapshot.cpp
  journal/compaction.cpp journal/journal.cpp journal/journal_repair.cpp journal/journal_segment.cpp
  journal/local_log.cpp
  peers/peer_message.cpp peers/peer_reports.cpp
  read/barriers.cpp read/change_watch.cpp read/entry_reads.cpp read/follower.cpp
  skip/known_skips.cpp skip/skip_call.cpp skip/skip_poll.cpp
  snapshot/snapshot_check.cpp snapshot/snapshot_file.cpp snapshot/snapshot_list.cpp snapshot/snapshot_output.cpp
  snapshot/snapshot_receiver.cpp snapshot/snapshot_source.cpp
  transfer/donor.cpp transfer/donor_choice.cpp transfer/gap_repair.cpp transfer/piece_window.cpp
  transfer/snapshot_download.cpp transfer/snapshot_holds.cpp)
list(TRANSFORM log_sources PREPEND ../log/)
