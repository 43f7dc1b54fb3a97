orrery_module(types
  SOURCES
    keys/collection_key.cpp keys/deck_walk.cpp keys/element.cpp keys/expiry.cpp keys/key_view.cpp keys/type_table.cpp
    keys/wide_integer.cpp
    derived/counted_index.cpp derived/counted_index_writer.cpp derived/derived_index.cpp derived/index_node.cpp
    derived/key_census.cpp derived/key_summary.cpp derived/open_index.cpp
    values/hashes/field_expiry.cpp values/hashes/hash_type.cpp
    values/lists/list_order.cpp values/lists/list_position.cpp values/lists/list_type.cpp
    values/sets/set_type.cpp
    values/sorted_sets/geohash.cpp values/sorted_sets/zset_order.cpp values/sorted_sets/zset_score.cpp
    values/sorted_sets/zset_type.cpp
    values/streams/consumer_group.cpp values/streams/group_cursor.cpp values/streams/stream_id.cpp
    values/streams/pending_index.cpp
    values/streams/stream_index.cpp values/streams/stream_rows.cpp values/streams/stream_trimming.cpp
    values/streams/stream_type.cpp values/streams/stream_value.cpp values/streams/stream_export.cpp
    values/strings/causal_context.cpp values/strings/chunked_value.cpp values/strings/hyperloglog.cpp
    values/strings/sparse_bytes.cpp
    values/strings/string_type.cpp
    dumps/crc64.cpp dumps/dump.cpp dumps/library_dump.cpp dumps/packed_list.cpp dumps/rdb_codec.cpp
    dumps/rdb_value.cpp dumps/stream_dump.cpp
  DEPS orrery_storage orrery_causality orrery_base)
# Strings in dumps are compressed with LZF. Its header is private to this library.
target_link_libraries(orrery_types PRIVATE PkgConfig::lzf)
