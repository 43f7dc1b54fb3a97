# The disk of a simulated node. It can fail on demand.
add_library(orrery_memory_store STATIC memory_row_store.cpp memory_tables.cpp)
target_include_directories(orrery_memory_store PUBLIC ${PROJECT_SOURCE_DIR}/tests ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(orrery_memory_store PUBLIC orrery_storage)
# Optimized like the product, because benchmarks run on it.
orrery_compile(orrery_memory_store)

orrery_test(storage_test
  SOURCES
    attached_rows_test.cpp
    change_order_test.cpp
    entry_table_test.cpp
    faulty_file_system.cpp
    flush_pacer_test.cpp
    read_room_test.cpp
    guarded_iterator_test.cpp
    hint_store_test.cpp
    deleted_ranges_test.cpp
    journal_cleaner_test.cpp
    large_entries_test.cpp
    log_checksum_test.cpp
    log_files_test.cpp
    memory_row_store_test.cpp
    merged_cursor_test.cpp
    pending_batch_test.cpp
    range_deletion_cleaner_test.cpp
    resident_model_test.cpp
    resident_store_test.cpp warm_up_test.cpp
    rocks_rescue_test.cpp
    rocks_salvage_test.cpp
    rocks_wipe_test.cpp
    rocks_database_test.cpp
    compaction_pauser_test.cpp
    row_key_test.cpp
    row_store_contract_test.cpp
    row_store_model_test.cpp
    scope_set_test.cpp
    store_harness.cpp
    test_random.cpp
    work_thread_test.cpp
  DEPS orrery_memory_store orrery_runtime PkgConfig::rocksdb
  LABELS quick)
