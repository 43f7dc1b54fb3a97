orrery_test(replication_test
  SOURCES
    attempt_leader_test.cpp
    deferred_acks_test.cpp
    backlog_test.cpp held_replies_test.cpp
    frame_delay_test.cpp
    catch_up_test.cpp
    coordinator_turn_test.cpp
    copy_counter_test.cpp
    old_incarnations_test.cpp
    preference_list_test.cpp
    client_drain_test.cpp
    remote_changes_test.cpp
    heavy_commands_test.cpp
    hint_service_test.cpp
    key_event_queue_test.cpp
    key_range_test.cpp
    key_survey_test.cpp
    large_values_test.cpp
    load_control_test.cpp
    merge_test.cpp
    merge_tree_test.cpp
    messages_test.cpp
    node_state_test.cpp
    blocked_requests_test.cpp sent_requests_test.cpp
    random_history.cpp
    readable_rows_test.cpp
    replacement_test.cpp
    reset_rule_test.cpp
    router_test.cpp
    row_listener_test.cpp
    sample_messages.cpp
    transfer_source_test.cpp
    ownership_table_test.cpp
    slot_journal_test.cpp
    slot_loss_test.cpp
    slot_map_test.cpp
    patience_test.cpp
    peer_time_test.cpp
    pending_parts_test.cpp
    slot_replica_test.cpp
    test_net.cpp
    test_replica.cpp
    request_runner_test.cpp
    commit_tracker_test.cpp
    read_quorum_test.cpp
    recent_expiries_test.cpp
    replicator_test.cpp
    rests_test.cpp
    transfer_pace_test.cpp
    transfer_progress_test.cpp write_room_test.cpp
    turn_probes_test.cpp
    event_pacer_test.cpp
    watched_keys_test.cpp
  DEPS orrery_replication orrery_memory_store
  LABELS quick)

orrery_test(cluster_control_test
  SOURCES catalog_test.cpp cluster_admission_test.cpp cluster_catalog_test.cpp cluster_control_test.cpp
          cluster_founding_test.cpp cluster_split_test.cpp cluster_versions_test.cpp
  DEPS orrery_replication orrery_memory_store
  LABELS quick)
