orrery_module(rdb
  SOURCES key_commands.cpp reader.cpp shape_scanner.cpp
  DEPS orrery_types orrery_resp orrery_base)
