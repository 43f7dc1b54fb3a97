# Real processes over real TCP. The harness starts them, puts them under load and cuts their network.
add_library(orrery_cluster_harness STATIC
  figure3.cpp load.cpp namespaces.cpp processes.cpp strict_clients.cpp switchboard.cpp workload.cpp workload_kinds.cpp)
target_include_directories(orrery_cluster_harness PUBLIC ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_cluster_harness PUBLIC PkgConfig::hiredis orrery_base GTest::gtest)
target_compile_definitions(orrery_cluster_harness PUBLIC ORRERY_SERVER="$<TARGET_FILE:orrery-server>")
orrery_precompile(orrery_cluster_harness TEST)
orrery_test_code(orrery_cluster_harness)

# Libraries that tests preload into a node: a disk that neither writes nor fails, and a clock that is off.
foreach(fault hanging_disk skewed_clock)
  add_library(orrery_${fault} SHARED ${fault}.cpp)
  orrery_test_code(orrery_${fault} HOT)
endforeach()

orrery_test_program(cluster_test
  SOURCES
    blocking_test.cpp
    bytes_moved_test.cpp
    clients_test.cpp
    counters_test.cpp
    damage_test.cpp
    databases_test.cpp
    disk_full_test.cpp
    eviction_test.cpp
    exec_test.cpp
    figure3_test.cpp
    founding_test.cpp
    garbage_test.cpp
    hanging_disk_test.cpp
    journal_test.cpp
    keyspace_test.cpp
    kill_test.cpp
    large_keys_test.cpp
    large_moves_test.cpp
    large_values_test.cpp
    leaving_test.cpp
    membership_test.cpp
    messages_test.cpp
    network_test.cpp
    newcomer_test.cpp
    order_test.cpp
    pipeline_order_test.cpp
    process_test.cpp
    reset_alone_test.cpp
    reset_test.cpp
    resources_test.cpp
    batch_pipeline_test.cpp
    scripting_test.cpp
    skipped_rows_test.cpp
    startup_test.cpp
    stored_data_test.cpp
    time_test.cpp
    transaction_group_test.cpp
    turn_probes_test.cpp
    upgrade_test.cpp
    users_test.cpp
    wait_test.cpp
    workload_test.cpp
  DEPS orrery_cluster_harness PkgConfig::rocksdb)
target_compile_definitions(cluster_test PRIVATE
  ORRERY_HANGING_DISK="$<TARGET_FILE:orrery_hanging_disk>"
  ORRERY_REDIS_DIRECTIVES="${PROJECT_SOURCE_DIR}/tests/server/redis_directives.txt"
  ORRERY_SKEWED_CLOCK="$<TARGET_FILE:orrery_skewed_clock>"
  ORRERY_STORED_DATA="${PROJECT_SOURCE_DIR}/tests/stored_data")
add_dependencies(cluster_test orrery-server orrery_hanging_disk orrery_skewed_clock)

# Each case is a ctest entry, cluster.SUITE.CASE, so that cases run side by side.
include(GoogleTest)
function(orrery_cluster_cases filter)
  gtest_discover_tests(cluster_test TEST_PREFIX cluster. TEST_FILTER ${filter} NO_PRETTY_VALUES DISCOVERY_TIMEOUT 60
                       PROPERTIES TIMEOUT 300 ${ARGN})
endfunction()
# Most cases mainly wait. These need the whole machine: nodes must answer in time while they copy large values.
# And slots move at their slowest pace while other tests keep the nodes waiting for a core.
set(heavy_cases "LargeKeysTest.*:LargeValuesTest.*:LargeMovesTest.*:MembershipTest.*")
orrery_cluster_cases(${heavy_cases} RUN_SERIAL TRUE)
orrery_cluster_cases(-${heavy_cases})

# A program of its own, so that sanitizer runs need not build the other cases.
orrery_test(stress_test SOURCES stress_commands.cpp stress_test.cpp DEPS orrery_cluster_harness)
add_dependencies(stress_test orrery-server)

# All faults at once, for as long as you like. ctest runs one short round.
add_executable(soak soak.cpp nemesis.cpp nemesis_members.cpp)
target_link_libraries(soak PRIVATE orrery_cluster_harness)
target_compile_definitions(soak PRIVATE ORRERY_SKEWED_CLOCK="$<TARGET_FILE:orrery_skewed_clock>")
add_dependencies(soak orrery-server orrery_skewed_clock)
orrery_test_code(soak)
add_test(NAME cluster_soak COMMAND soak --minutes 0.1 --round-seconds 10)
set_tests_properties(cluster_soak PROPERTIES TIMEOUT 300)
