orrery_module(types
  SOURCES causal_context.cpp collection_key.cpp counted_index.cpp crc64.cpp derived_index.cpp dump.cpp element.cpp expiry.cpp field_expiry.cpp geohash.cpp hash_type.cpp hyperloglog.cpp
          index_node.cpp key_census.cpp key_summary.cpp key_view.cpp library_dump.cpp list_order.cpp list_position.cpp list_type.cpp packed_list.cpp rdb_codec.cpp rdb_value.cpp set_type.cpp string_type.cpp wide_integer.cpp zset_order.cpp zset_score.cpp zset_type.cpp
          consumer_group.cpp group_cursor.cpp stream_dump.cpp stream_id.cpp stream_index.cpp stream_rows.cpp stream_trimming.cpp stream_type.cpp stream_value.cpp
  DEPS orrery_storage orrery_causality orrery_base)
# Strings in dumps are compressed with LZF. Its header is private to this library.
target_link_libraries(orrery_types PRIVATE PkgConfig::lzf)
