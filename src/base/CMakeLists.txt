orrery_module(base
  SOURCES codec.cpp fiber.cpp folder_sync.cpp glob.cpp hash.cpp marks.cpp node_id.cpp numbers.cpp packed_strings.cpp
          slot.cpp status.cpp words.cpp
  DEPS PkgConfig::xxhash PkgConfig::absl_inlined_vector)
target_link_libraries(orrery_base PRIVATE ${ORRERY_BOOST_CONTEXT})
