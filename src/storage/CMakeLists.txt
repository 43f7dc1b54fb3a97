# FOLDERS in order: each may include those before it.
orrery_module(storage
  FOLDERS rows batch hints resident rocks
  SOURCES
    rows/attached_rows.cpp rows/checked_cursor.cpp rows/range_removal.cpp rows/row_key.cpp rows/scope_set.cpp
    rows/shelf.cpp
    batch/buffered_row_store.cpp
    batch/change_order.cpp batch/deleted_ranges.cpp batch/hash_index.cpp batch/merged_cursor.cpp
    batch/pending_batch.cpp
    hints/hint_store.cpp
    resident/checkpointer.cpp resident/commits.cpp resident/delayed_changes.cpp resident/dirty_states.cpp
    resident/due_walk.cpp resident/entries.cpp resident/entry.cpp resident/entry_table.cpp resident/patches.cpp
    resident/read_ahead.cpp resident/resident_cursor.cpp resident/resident_store.cpp resident/row_journal.cpp
    resident/slot_load.cpp resident/warm_up.cpp
    rocks/disk_readers.cpp rocks/read_room.cpp
    rocks/large_entries.cpp rocks/rocks_cursor.cpp rocks/rocks_database.cpp
    rocks/rocks_engine.cpp
    rocks/rocks_instance.cpp rocks/rocks_logger.cpp rocks/rocks_options.cpp rocks/rocks_properties.cpp
    rocks/rocks_row_store.cpp rocks/work_thread.cpp
    rocks/damage/guarded_iterator.cpp rocks/damage/read_only_database.cpp rocks/damage/rocks_rescue.cpp
    rocks/damage/rocks_salvage.cpp rocks/damage/rocks_scrubber.cpp
    rocks/log/flush_pacer.cpp rocks/log/log_checksum.cpp rocks/log/log_files.cpp
    rocks/space/compaction_guard.cpp rocks/space/disk_space.cpp rocks/space/journal_cleaner.cpp
    rocks/space/compaction_pauser.cpp rocks/space/range_deletion_cleaner.cpp
    rocks/space/rocks_compaction.cpp rocks/space/rocks_wipe.cpp rocks/space/space_reclaimer.cpp
    staged_changes.cpp
    stored_row.cpp
    transaction.cpp
    transaction_changes.cpp
    transaction_event.cpp
    transaction_walks.cpp
  DEPS orrery_runtime orrery_causality orrery_base Threads::Threads)
# PRIVATE, so that modules that link storage do not see RocksDB's headers.
target_link_libraries(orrery_storage PRIVATE PkgConfig::rocksdb PkgConfig::isal PkgConfig::absl_btree)
