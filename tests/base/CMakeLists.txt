orrery_test(base_test
  SOURCES codec_test.cpp glob_test.cpp inline_bytes_test.cpp node_id_test.cpp numbers_test.cpp packed_strings_test.cpp
          short_bytes_test.cpp slot_test.cpp
  DEPS orrery_base
  LABELS quick)
