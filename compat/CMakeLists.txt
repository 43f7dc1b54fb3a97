# Third-party clients, test suites and applications (compat/run). Each entry runs here as one test, in its quick form.
# If its dependencies cannot be installed, it is reported as skipped, not passed.
add_test(NAME compat_frame COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frame/tap_test.py)
add_test(NAME compat_launchers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frame/frame_test.py)
set_tests_properties(compat_launchers PROPERTIES TIMEOUT 300 ENVIRONMENT ORRERY_SERVER=$<TARGET_FILE:orrery-server>)

add_test(NAME compat_redis_suite_reader COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/redis-suite/suite_test.py)
orrery_entry_test(compat redis-suite)

# Client libraries. Only compat/run tests the ones for Node, Ruby and PHP.
add_executable(compat_hiredis clients/hiredis/checks.cpp)
target_link_libraries(compat_hiredis PRIVATE PkgConfig::hiredis)
orrery_test_code(compat_hiredis)
foreach(client redis-cli hiredis redis-py sentinel tls)
  orrery_entry_test(compat clients/${client})
endforeach()
# Comparisons with redis-server.
orrery_entry_test(compat command-info)
orrery_entry_test(compat differential)
orrery_entry_test(compat later-commands)
orrery_entry_test(compat masters)
orrery_entry_test(compat sentinel)
orrery_entry_test(compat import-export)
orrery_entry_test(compat moving-in)
orrery_entry_test(compat directives)
orrery_entry_test(compat reply-types)
orrery_check_listed(${CMAKE_CURRENT_SOURCE_DIR})
