orrery_module(storage
  SOURCES
    bucket_set.cpp
    buffered_row_store.cpp
    checked_cursor.cpp
    deleted_ranges.cpp
    guarded_iterator.cpp
    hash_index.cpp
    hint_store.cpp
    log_files.cpp
    merged_cursor.cpp
    pending_batch.cpp
    rocks_cursor.cpp
    rocks_database.cpp
    rocks_engine.cpp
    rocks_instance.cpp
    rocks_logger.cpp
    rocks_options.cpp
    rocks_properties.cpp
    rocks_rescue.cpp
    rocks_row_store.cpp
    rocks_scrubber.cpp
    rocks_wipe.cpp
    range_deletion_cleaner.cpp
    range_removal.cpp
    row_cache.cpp
    row_key.cpp
    slot_memtable.cpp
    staged_changes.cpp
    stored_row.cpp
    transaction.cpp
    wal_syncer.cpp
  DEPS orrery_causality orrery_base Threads::Threads)
# PRIVATE, so that modules that link storage do not see RocksDB's headers.
target_link_libraries(orrery_storage PRIVATE PkgConfig::rocksdb)
