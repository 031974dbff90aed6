include(../log/sources.cmake)
artillery_library(replication
  SOURCES
    config.cpp core.cpp metrics.cpp
    chain/branch_history.cpp chain/forwarded_writes.cpp chain/ledger.cpp chain/link_table.cpp chain/links.cpp
    chain/log.cpp chain/persistence.cpp chain/pipeline.cpp chain/placement.cpp chain/sessions.cpp
    chain/held_writes.cpp chain/known_disks.cpp chain/probe_replies.cpp chain/settings_exchange.cpp chain/versions.cpp chain/write_gathering.cpp chain/write_path.cpp
    chain/slow_notices.cpp chain/sync_meter.cpp chain/disk_space.cpp chain/space_policy.cpp
    chain/log_attachment.cpp chain/node_calls.cpp chain/series_write.cpp chain/tail_answers.cpp
    client/admission.cpp client/client_core.cpp client/peer_table.cpp client/read_router.cpp client/replica_affinity.cpp client/request_queue.cpp client/write_router.cpp
    client/write_session.cpp
    interface/epochs.cpp interface/sizes.cpp interface/slowness.cpp log_format/batch.cpp
    model/appends.cpp model/change_history.cpp model/command_run.cpp model/deadline_queue.cpp model/draft.cpp
    model/evaluation.cpp model/key_range.cpp model/lifetimes.cpp model/lock_holder.cpp model/lock_waiter.cpp
    model/look_up.cpp model/query_codec.cpp model/request_checks.cpp model/request_codec.cpp model/reserved.cpp
    model/session_keeper.cpp model/short_deadlines.cpp model/waiting_watches.cpp model/log_window.cpp
    reads/backup_stream.cpp reads/read_path.cpp reads/read_step.cpp reads/tokens.cpp reads/watch_service.cpp
    reads/watermark_queries.cpp reads/engine_barriers.cpp
    register/view_learner.cpp
    register/acceptor.cpp register/ballot_schedule.cpp register/electorate.cpp register/epoch_polls.cpp
    register/force_procedure.cpp register/forced_view.cpp register/founding_procedure.cpp register/next_voters.cpp
    register/proposer.cpp register/question_queue.cpp register/quorum_core.cpp register/quorum_texts.cpp
    register/register_codec.cpp register/register_core.cpp register/register_message.cpp register/voter_census.cpp
    register/voter_change_procedure.cpp register/voter_monitor.cpp register/voter_state.cpp register/voter_survey.cpp
    storage/backup_codec.cpp storage/disk_problem.cpp storage/kept_codec.cpp storage/replay.cpp storage/saved_data.cpp
    storage/record_scan.cpp storage/segment.cpp
    store/check_readers.cpp store/check_store.cpp store/engine_buffer.cpp store/engine_queue.cpp store/engine_store.cpp
    store/engine_fit.cpp store/engine_loader.cpp storage/io/record_spool.cpp storage/io/saved_engine.cpp
    store/guarded_store.cpp store/store_damage.cpp store/memory_store.cpp store/sorted_records.cpp store/trim_schedule.cpp
    views/authority_calls.cpp views/authority_client.cpp views/backlog.cpp views/catch_up.cpp views/chain_restart.cpp
    views/checkpoint.cpp views/epoch_layout.cpp views/health_monitor.cpp views/join_requests.cpp views/joiner.cpp
    views/disk_feed.cpp
    views/learner_feeds.cpp views/lease.cpp views/next_view.cpp views/opening.cpp views/reading_replica.cpp
    views/reconfiguration.cpp views/repair.cpp views/restart_election.cpp views/static_authority.cpp views/tail_role.cpp
    views/rate_floor.cpp chain/copy_pause.cpp chain/memory_policy.cpp
    views/broken_links.cpp views/failure_detector.cpp views/probation.cpp views/probe_rounds.cpp views/write_throttle.cpp
    wire/client_message.cpp wire/message.cpp wire/peer_settings.cpp wire/put_series.cpp wire/record_limits.cpp
    client/io/client.cpp client/io/client_driver.cpp client/io/composed.cpp client/io/download.cpp
    client/io/end_notice.cpp client/io/lock.cpp
    client/io/lock_acquirer.cpp client/io/locked_work.cpp model/lock_acquisition.cpp
    client/io/object_handle.cpp client/io/object_operations.cpp client/io/session.cpp client/io/upload.cpp client/io/watch.cpp
    io/backup_job.cpp io/copier.cpp io/disk_session.cpp io/engine_writer.cpp io/read_front.cpp
    io/replica.cpp io/replica_driver.cpp io/store_session.cpp io/trim_heap.cpp io/memory_share.cpp
    io/space_account.cpp chain/space_budget.cpp
    interface/io/backups.cpp interface/io/directories.cpp interface/io/embedding.cpp
    register/io/quorum_authority.cpp register/io/quorum_driver.cpp register/io/voter_directory.cpp
    register/io/voter_writer.cpp
    storage/io/backup_file.cpp storage/io/backup_reader.cpp storage/io/backup_restore.cpp storage/io/chain_disk.cpp
    storage/io/interrupted_copy.cpp storage/io/log_queue.cpp storage/io/log_reader.cpp storage/io/log_writer.cpp
    storage/io/live_log.cpp storage/io/saved_data.cpp storage/io/stored_log.cpp storage/io/log_space.cpp
    storage/io/segment_recycler.cpp
    ${log_sources}
  LINKS base net)
# This file uses the namespace `memory`, whose `record` would be ambiguous in the other files of a unity build.
set_source_files_properties(store/memory_store.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
artillery_optional_parts(replication
  PARTS
    "/log/.*/(disk_worker|journal[.]|journal_segment|file_tree|linked_directory|snapshot_(receiver|source))"  # the files of a replicated log, which backups need, too
    "^interface/io/backups|/log/io/stored_files|^storage/io/(backup_reader|backup_restore|record_spool|stored_log)"
    "/log/"
    "^(client/io/(download|lock|session|upload|watch)|model/(lock_|session_keeper))"
    "^store/check_"
  # Every replica passes on the entries of a log, and makes backups.
  EXCEPT "/log/.*/(file_format|files|log_port|log_backup|snapshot_(check|file|list))[.]")
