orrery_module(scripting
  SOURCES call_sites.cpp call_statements.cpp cjson.cpp cjson_settings.cpp cmsgpack.cpp control_guards.cpp engine.cpp
          interpreter.cpp key_order.cpp library.cpp library_guards.cpp long_brackets.cpp read_only.cpp redis_api.cpp
          registration.cpp replies.cpp run.cpp sandbox.cpp sha1.cpp shebang.cpp struct.cpp tokens.cpp
  DEPS orrery_resp orrery_base)
target_link_libraries(orrery_scripting
  PRIVATE ${ORRERY_LUA_BITOP} ${ORRERY_LUA_CJSON} PkgConfig::lua PkgConfig::crypto)

# The Lua half of the sandbox becomes a string literal.
file(READ sandbox.lua sandbox)
file(CONFIGURE OUTPUT embedded/sandbox_lua.inc CONTENT "R\"lua(@sandbox@)lua\"\n" @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS sandbox.lua)
target_include_directories(orrery_scripting PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded)
