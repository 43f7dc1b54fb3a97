orrery_module(rdb
  SOURCES file_reader.cpp idempotent_producers.cpp key_commands.cpp postponed_deadlines.cpp reader.cpp
          shape_scanner.cpp slot_imports.cpp writer.cpp
  DEPS orrery_types orrery_resp orrery_base)
