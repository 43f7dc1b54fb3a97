# Everything below a client: dispatcher, executor and slots of one node in memory.
add_library(orrery_command_harness STATIC command_harness.cpp transcript.cpp)
target_include_directories(orrery_command_harness PUBLIC ${PROJECT_SOURCE_DIR}/tests PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(orrery_command_harness PUBLIC orrery_commands orrery_test_slot orrery_resp_values)
orrery_test_code(orrery_command_harness)

orrery_test(command_transcript_test
  SOURCES transcript_test.cpp stream_references_test.cpp
  DEPS orrery_command_harness
  LABELS quick)
target_compile_definitions(command_transcript_test PRIVATE
  ORRERY_TRANSCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}/transcripts")

orrery_test(command_slot_test
  SOURCES dynamo_commands_test.cpp executor_test.cpp hyperloglog_commands_test.cpp internal_request_test.cpp
          key_events_test.cpp large_calls_test.cpp large_strings_test.cpp lookup_counts_test.cpp skipped_rows_test.cpp
          key_usage_test.cpp store_in_place_test.cpp
  DEPS orrery_command_harness
  LABELS quick)
target_compile_definitions(command_slot_test PRIVATE ORRERY_LOOKUPS="${CMAKE_CURRENT_SOURCE_DIR}/lookups.txt"
  ORRERY_KEY_EVENTS="${CMAKE_CURRENT_SOURCE_DIR}/key_events")

orrery_test(command_batch_test
  SOURCES huge_reply_test.cpp slot_batch_test.cpp
  DEPS orrery_command_harness
  LABELS quick)

# The entry node's side: table, COMMAND, dispatcher, splitting, gathering, keyspace commands.
orrery_test(command_entry_test
  SOURCES blocking_test.cpp command_command_test.cpp command_keys_test.cpp command_table_test.cpp debug_commands_test.cpp dispatcher_test.cpp fake_cluster.cpp
          keyspace_test.cpp partial_write_test.cpp scan_test.cpp sort_test.cpp narrow_fetch_test.cpp split_gather_test.cpp split_lists_test.cpp
          stream_blocking_test.cpp
  DEPS orrery_commands orrery_test_slot orrery_resp_values
  LABELS quick)

# Beside a redis-server of its own.
orrery_test(command_dump_redis_test
  SOURCES dump_redis_test.cpp
  DEPS orrery_command_harness orrery_real_redis)
