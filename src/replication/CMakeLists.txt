# FOLDERS in order: each may include those before it.
orrery_module(replication
  FOLDERS slots protocol replica catalog cluster context catch_up hints coordinator transactions
          incarnations transfer keyspace shard
  SOURCES
    slots/frozen_incarnations.cpp slots/key_range.cpp slots/old_incarnations.cpp slots/ownership_table.cpp
    slots/pending_parts.cpp slots/remote_changes.cpp slots/slot_image.cpp slots/slot_loss.cpp
    protocol/message_bodies_commands.cpp protocol/message_bodies_hints.cpp protocol/message_bodies_merge.cpp
    protocol/message_bodies_ownership.cpp protocol/message_bodies_survey.cpp protocol/messages.cpp protocol/outbox.cpp
    protocol/event_pacer.cpp protocol/record_format.cpp protocol/request.cpp protocol/slow_lane.cpp protocol/step.cpp
    protocol/hold_stamp.cpp
    replica/backlog.cpp replica/backlog_ring.cpp replica/index_ahead.cpp
    replica/readable_rows.cpp replica/slot_damage.cpp replica/slot_journal.cpp
    replica/slot_replica.cpp replica/slot_slices.cpp replica/slot_table.cpp replica/slot_trimming.cpp
    replica/merge_walk.cpp replica/slot_bytes.cpp replica/slot_merging.cpp replica/stored_event.cpp replica/survivors.cpp
    replica/image_join.cpp replica/remains_reader.cpp replica/scope_walk.cpp replica/slot_scopes.cpp
    catalog/catalog.cpp catalog/catalog_format.cpp catalog/catalog_replica.cpp
    cluster/node_admission.cpp cluster/client_drain.cpp cluster/cluster_control.cpp cluster/departure.cpp
    cluster/cluster_view.cpp cluster/node_state.cpp cluster/reset_rule.cpp cluster/roster.cpp
    cluster/founding.cpp cluster/seed_book.cpp cluster/split_watch.cpp cluster/role_keeper.cpp
    context/row_loader.cpp context/shard_context.cpp context/transfer_pace.cpp context/write_room.cpp
    catch_up/anti_entropy.cpp catch_up/catch_up.cpp catch_up/merge_answer.cpp catch_up/merge_requester.cpp
    catch_up/merge_source.cpp catch_up/merge_staging.cpp catch_up/merge_tree.cpp catch_up/missing_events_sender.cpp
    catch_up/catch_up_merges.cpp catch_up/catch_up_slices.cpp catch_up/slot_repair.cpp
    hints/hint_delivery.cpp hints/hint_runs.cpp hints/hint_service.cpp hints/hinted_records.cpp
    coordinator/request_admission.cpp coordinator/blocked_requests.cpp coordinator/request_runner.cpp
    coordinator/commit_tracker.cpp coordinator/coordinator.cpp coordinator/coordinator_inputs.cpp
    coordinator/copy_counter.cpp coordinator/held_replies.cpp coordinator/preference_list.cpp
    coordinator/read_quorum.cpp coordinator/replicator.cpp coordinator/router.cpp coordinator/sent_requests.cpp
    coordinator/slot_prefetcher.cpp
    coordinator/slot_quorum.cpp coordinator/turn_probes.cpp coordinator/coordinator_holds.cpp
    coordinator/coordinator_scripts.cpp coordinator/heavy_commands.cpp coordinator/heavy_reads.cpp
    coordinator/home_reads.cpp coordinator/key_event_queue.cpp
    coordinator/change_feed.cpp coordinator/request_rows.cpp coordinator/slot_holds.cpp
    coordinator/receipts.cpp coordinator/reply_search.cpp
    coordinator/recent_expiries.cpp coordinator/coordinator_in_place.cpp
    coordinator/coordinator_blocking.cpp coordinator/guesser.cpp
    coordinator/event_packer.cpp coordinator/execution.cpp coordinator/long_commands.cpp coordinator/watched_keys.cpp
    transactions/attempt_leader.cpp transactions/commit_record.cpp transactions/record_index.cpp
    transactions/record_recovery.cpp transactions/transaction_runner.cpp transactions/in_place_attempt.cpp
    transactions/attempt_guesses.cpp transactions/transaction_group.cpp transactions/transaction_lines.cpp
    transactions/load_control.cpp transactions/long_waits.cpp
    incarnations/incarnation_pruner.cpp incarnations/incarnation_pruner_answers.cpp
    transfer/ownership_sync.cpp transfer/reach_check.cpp transfer/transfer_progress.cpp transfer/transfer_source.cpp
    transfer/transfer_target.cpp
    keyspace/expiry_schedule.cpp keyspace/expiry_sweeper.cpp keyspace/key_survey.cpp
    keyspace/evictor.cpp keyspace/fill_meter.cpp keyspace/removal_rule.cpp
    shard/shard.cpp shard/shard_messages.cpp shard/shard_turn.cpp shard/slot_syncer.cpp
  DEPS orrery_storage orrery_membership orrery_messaging orrery_ring orrery_runtime orrery_causality orrery_base)
