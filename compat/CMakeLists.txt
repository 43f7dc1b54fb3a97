# Third-party clients, test suites and applications (compat/run). Each entry runs here as one test, in its quick form.
# If its dependencies cannot be installed, it is reported as skipped, not passed.
add_test(NAME compat_frame COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frame/tap_test.py)
add_test(NAME compat_launchers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/frame/frame_test.py)
set_tests_properties(compat_launchers PROPERTIES TIMEOUT 300 ENVIRONMENT ORRERY_SERVER=$<TARGET_FILE:orrery-server>)

# orrery_compat_test(ENTRY): an entry is a folder below compat/.
function(orrery_compat_test entry)
  string(REPLACE "/" "_" name ${entry})
  add_test(NAME compat_${name}
           COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --quick --server $<TARGET_FILE:orrery-server>
                   --work ${CMAKE_BINARY_DIR}/compat --json ${CMAKE_BINARY_DIR}/compat/${name}.json ${entry})
  set_tests_properties(compat_${name} PROPERTIES RUN_SERIAL TRUE TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS compat)
endfunction()

add_test(NAME compat_redis_suite_reader COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/redis-suite/suite_test.py)
orrery_compat_test(redis-suite)

# Client libraries. Only compat/run tests the ones for Node, Ruby and PHP.
add_executable(compat_hiredis clients/hiredis/checks.cpp)
target_link_libraries(compat_hiredis PRIVATE PkgConfig::hiredis)
orrery_test_code(compat_hiredis)
add_executable(compat_hiredis_messages messages/delivery/hiredis.cpp)
target_link_libraries(compat_hiredis_messages PRIVATE PkgConfig::hiredis)
orrery_test_code(compat_hiredis_messages)
foreach(client redis-cli hiredis redis-py)
  orrery_compat_test(clients/${client})
endforeach()
orrery_compat_test(transactions/redis-py)
orrery_compat_test(faces)
orrery_compat_test(newer-commands)
# Comparisons with redis-server.
orrery_compat_test(command-info)
orrery_compat_test(differential)
orrery_compat_test(masters)
orrery_compat_test(import-export)
orrery_compat_test(moving-in)
orrery_compat_test(directives)
orrery_compat_test(reply-types)
orrery_check_listed(${CMAKE_CURRENT_SOURCE_DIR})
