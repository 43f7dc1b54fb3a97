# Parses replies into values.
add_library(orrery_resp_values STATIC value.cpp value_parser.cpp)
target_include_directories(orrery_resp_values PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_resp_values PUBLIC orrery_resp)
orrery_test_code(orrery_resp_values)

orrery_test(resp_test
  SOURCES input_buffer_test.cpp inline_splitter_test.cpp reply_scanner_test.cpp reply_writer_test.cpp
          request_limits_test.cpp request_parser_test.cpp value_parser_test.cpp value_round_trip_test.cpp
  DEPS orrery_resp_values
  LABELS quick)
