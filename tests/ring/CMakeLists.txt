# The changes from one ring to another.
add_library(orrery_ring_diff STATIC ring_diff.cpp)
target_include_directories(orrery_ring_diff PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_ring_diff PUBLIC orrery_ring)
orrery_test_code(orrery_ring_diff HOT)

orrery_test(ring_test
  SOURCES fallbacks_test.cpp ring_diff_test.cpp ring_test.cpp token_seed_test.cpp token_test.cpp
          shares_test.cpp portable_math_test.cpp
  DEPS orrery_ring_diff
  LABELS quick)
orrery_test(ring_balance_test
  SOURCES balance_test.cpp
  DEPS orrery_ring_diff)
