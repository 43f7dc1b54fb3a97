orrery_test(messaging_test
  SOURCES bus_net.cpp bus_test.cpp seeds_test.cpp
  DEPS orrery_messaging orrery_runtime
  LABELS quick)
