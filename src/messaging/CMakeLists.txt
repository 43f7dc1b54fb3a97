orrery_module(messaging
  SOURCES bus.cpp interest_table.cpp invalidator.cpp packet.cpp sync_rounds.cpp
  DEPS orrery_base)
