# Tests for the container's entry point and the systemd unit.
add_test(NAME packaging_entrypoint COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/entrypoint_test ${PROJECT_SOURCE_DIR}/docker/entrypoint)
add_test(NAME packaging_unit
         COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/unit_test ${PROJECT_SOURCE_DIR}/config/orrery.service $<TARGET_FILE:orrery-server>)
set_tests_properties(packaging_entrypoint packaging_unit PROPERTIES TIMEOUT 60 LABELS quick)
# Exit code 77: systemd-analyze is not installed or cannot run.
set_tests_properties(packaging_unit PROPERTIES SKIP_RETURN_CODE 77)
