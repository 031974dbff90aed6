# The core and its parts, without input and output. The simulation of whole nodes uses them, too.
set(core_sources chain_lives.cpp chain_tags.cpp core.cpp keys_tag.cpp module_configs.cpp node_names.cpp
  data_holders.cpp directory_check.cpp node_step.cpp root_tags.cpp types.cpp zone_tag.cpp
  diagnosis/advice.cpp diagnosis/chain_health.cpp diagnosis/chain_keys.cpp diagnosis/diagnosis.cpp
  diagnosis/replica_answer.cpp diagnosis/replica_metrics.cpp diagnosis/replica_survey.cpp diagnosis/slow_machines.cpp
  diagnosis/finding_codec.cpp diagnosis/finding_survey.cpp diagnosis/findings.cpp diagnosis/node_findings.cpp
  diagnosis/replica_findings.cpp diagnosis/status_texts.cpp
  diagnosis/status_report.cpp diagnosis/write_remark.cpp diagnosis/log_copies.cpp
  size_record.cpp diagnosis/pending_changes.cpp procedures/resize_checks.cpp procedures/resize_procedure.cpp
  procedures/shrink_procedure.cpp procedures/size_keeper.cpp procedures/staying_replicas.cpp
  voter_roll.cpp procedures/voter_plan.cpp procedures/voter_keeper.cpp procedures/replica_mover.cpp procedures/tail_request.cpp
  procedures/chain_bootstrap.cpp procedures/chain_conflicts.cpp procedures/replica_table.cpp
  procedures/private_register.cpp
  procedures/chain_contact.cpp procedures/force_procedure.cpp
  procedures/formation.cpp procedures/key_changes.cpp procedures/key_monitor.cpp
  procedures/loss_recovery.cpp procedures/replace_procedure.cpp procedures/route_keeper.cpp procedures/stop_check.cpp
  procedures/original_probe.cpp procedures/succession.cpp procedures/recover_procedure.cpp
  procedures/drain_procedure.cpp life_cycle/copy_policy.cpp life_cycle/peer_report.cpp life_cycle/witnesses.cpp
  life_cycle/accusation.cpp life_cycle/leave_rule.cpp life_cycle/restart_rule.cpp procedures/operator_sequence.cpp procedures/restart_check.cpp procedures/stand_in_search.cpp
  leave/leave_evidence.cpp leave/leave_messages.cpp leave/leave_procedure.cpp leave/leave_texts.cpp leave/withdrawal.cpp
  survey/own_report.cpp survey/peer_survey.cpp survey/report_checks.cpp survey/survey_rounds.cpp
  survey/voter_links.cpp)
set(io_sources io/action_runner.cpp io/calls.cpp io/node.cpp io/node_directory.cpp
  io/node_driver.cpp io/node_life.cpp io/node_modules.cpp io/offline_backup.cpp io/part_configs.cpp io/replicated_log.cpp
  io/directory_layout.cpp io/restore_backup.cpp io/restored_data.cpp io/clone_guard.cpp io/seeds.cpp io/start_check.cpp)
artillery_library(node SOURCES ${core_sources} ${io_sources} LINKS base net discovery membership replication)
set_source_files_properties(${core_sources} PROPERTIES UNITY_GROUP core)
set_source_files_properties(${io_sources} PROPERTIES UNITY_GROUP io)
set_target_properties(artillery_node PROPERTIES UNITY_BUILD_MODE GROUP ARTILLERY_CORE_SOURCES "${core_sources}")
artillery_optional_parts(node PARTS "^io/replicated_log" "^io/(offline|restore)_backup")
