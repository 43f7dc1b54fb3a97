orrery_test(rdb_test SOURCES log_test.cpp reader_test.cpp DEPS orrery_rdb LABELS quick)
target_compile_definitions(rdb_test PRIVATE ORRERY_RDB_FILES="${CMAKE_CURRENT_SOURCE_DIR}/files")
