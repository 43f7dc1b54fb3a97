orrery_module(ring
  SOURCES coordinators.cpp dealing.cpp portable_math.cpp ring.cpp shares.cpp
          token.cpp token_order.cpp token_seed.cpp token_seed_chooser.cpp
  DEPS orrery_base)
# All machines must compute the same ring, so the compiler must not use fused multiply-add where a
# processor has it.
target_compile_options(orrery_ring PRIVATE -ffp-contract=off)
# Many tests build rings. Under a sanitizer, that would take minutes without optimization.
if(CMAKE_BUILD_TYPE STREQUAL "Sanitize")
  target_compile_options(orrery_ring PRIVATE -O1)
  set_target_properties(orrery_ring PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
