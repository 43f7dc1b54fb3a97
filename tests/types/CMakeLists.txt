# One replica of one slot, for testing how commands change rows.
add_library(orrery_test_slot STATIC test_slot.cpp)
target_include_directories(orrery_test_slot PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_test_slot PUBLIC orrery_types orrery_replication orrery_memory_store)
orrery_test_code(orrery_test_slot)

orrery_test(types_test
  SOURCES attachment_test.cpp causal_context_test.cpp chunked_value_test.cpp collection_key_test.cpp convergence_test.cpp counted_index_test.cpp derived_index_test.cpp dump_test.cpp expiry_test.cpp field_expiry_test.cpp folding_test.cpp geohash_test.cpp hash_type_test.cpp hyperloglog_test.cpp key_census_test.cpp list_position_test.cpp list_type_test.cpp
          open_index_test.cpp set_type_test.cpp shelving_test.cpp siblings_test.cpp staging_test.cpp stream_type_test.cpp string_type_test.cpp write_limit_test.cpp zset_score_test.cpp zset_type_test.cpp
  DEPS orrery_test_slot
  LABELS quick)
