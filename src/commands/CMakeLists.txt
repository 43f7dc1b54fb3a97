# FOLDERS in order: each may include those before it.
orrery_module(commands
  FOLDERS table handlers across_slots replay batches executor
  SOURCES
    table/argument_syntax.cpp table/cluster_specs.cpp table/command_command.cpp table/command_flags.cpp
    table/command_families.cpp table/command_help.cpp table/command_keys.cpp table/command_replies.cpp
    table/command_table.cpp table/connection_specs.cpp table/pubsub_specs.cpp table/server_specs.cpp
    table/scripting_specs.cpp table/sort_arguments.cpp table/transaction_specs.cpp
    table/acl_specs.cpp table/refusal_texts.cpp table/rights.cpp table/sentinel_table.cpp
    table/databases.cpp table/later_options.cpp table/migrate_arguments.cpp table/stream_read_arguments.cpp
    handlers/blocking_timeout.cpp handlers/bookmark.cpp handlers/collection_support.cpp
    handlers/fetch_commands.cpp handlers/handler_support.cpp handlers/internal_commands.cpp
    handlers/hashes/hash_commands.cpp handlers/hashes/hash_expiry_commands.cpp handlers/hashes/hash_support.cpp
    handlers/keys/debug_commands.cpp handlers/keys/dump_commands.cpp handlers/keys/dynamo_commands.cpp
    handlers/keys/key_commands.cpp handlers/keys/key_walk.cpp handlers/keys/object_encoding.cpp
    handlers/keys/scan_cursor.cpp handlers/keys/slot_digest.cpp handlers/keys/sort_commands.cpp
    handlers/keys/eviction.cpp handlers/keys/key_usage.cpp
    handlers/lists/list_blocking_commands.cpp handlers/lists/list_commands.cpp handlers/lists/list_element_commands.cpp
    handlers/lists/list_support.cpp
    handlers/sets/set_algebra_commands.cpp handlers/sets/set_commands.cpp
    handlers/sorted_sets/geo_commands.cpp handlers/sorted_sets/geo_search.cpp
    handlers/sorted_sets/geo_search_commands.cpp handlers/sorted_sets/zset_add_commands.cpp
    handlers/sorted_sets/zset_algebra_commands.cpp handlers/sorted_sets/zset_commands.cpp
    handlers/sorted_sets/zset_pop_command.cpp handlers/sorted_sets/zset_range_commands.cpp
    handlers/sorted_sets/zset_support.cpp
    handlers/streams/stream_commands.cpp handlers/streams/stream_group_commands.cpp
    handlers/streams/stream_info_commands.cpp handlers/streams/stream_pending_commands.cpp
    handlers/streams/stream_read_commands.cpp handlers/streams/stream_references.cpp
    handlers/streams/stream_release_commands.cpp handlers/streams/stream_support.cpp
    handlers/strings/bitfield_commands.cpp handlers/strings/bitmap_commands.cpp
    handlers/strings/hyperloglog_commands.cpp handlers/strings/lcs_command.cpp handlers/strings/string_commands.cpp
    handlers/strings/string_compare_commands.cpp handlers/strings/string_set_commands.cpp
    handlers/strings/string_support.cpp handlers/strings/increx_command.cpp
    across_slots/blocking_operation.cpp across_slots/digest_operation.cpp
    across_slots/dispatcher.cpp across_slots/export_commands.cpp across_slots/first_of_operation.cpp across_slots/gather_operation.cpp
    across_slots/gather_sources.cpp
    across_slots/internal_requests.cpp across_slots/keyspace_commands.cpp across_slots/fetching_operation.cpp
    across_slots/part_window.cpp across_slots/partial_write.cpp across_slots/parts_operation.cpp
    across_slots/random_key_operation.cpp across_slots/request_builder.cpp across_slots/scan_operation.cpp
    across_slots/slot_fan_operation.cpp across_slots/slot_split.cpp
    across_slots/source_plan.cpp across_slots/sort_operation.cpp
    across_slots/split_operation.cpp across_slots/stream_read_operation.cpp across_slots/transaction_scope.cpp
    across_slots/set_all_operation.cpp across_slots/waiting_operation.cpp across_slots/string_row.cpp
    replay/replay.cpp replay/replay_request.cpp
    batches/batch_requests.cpp batches/batch_runner.cpp batches/held_batch.cpp batches/key_version.cpp
    batches/batch_clock.cpp batches/script_budget.cpp batches/script_session.cpp batches/slot_batch.cpp
    executor/executor.cpp executor/guessed_rows.cpp executor/victim_finder.cpp
  DEPS orrery_acl orrery_replication orrery_scripting orrery_rdb orrery_types orrery_resp orrery_storage orrery_causality
       orrery_runtime orrery_base)
