orrery_module(causality
  SOURCES context.cpp event.cpp hybrid_clock.cpp merge.cpp replacement.cpp row.cpp slot_clock.cpp version_vector.cpp
          voided_set.cpp
  DEPS orrery_base)
