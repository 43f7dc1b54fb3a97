orrery_test(scripting_test
  SOURCES engine_test.cpp oracle_test.cpp script_generator.cpp
  DEPS orrery_scripting orrery_real_redis
  LABELS quick)
target_compile_definitions(scripting_test PRIVATE ORRERY_SCRIPTING_TESTS="${CMAKE_CURRENT_SOURCE_DIR}")
