# Real processes over real TCP on 127.0.0.1. Each test binary has its own copy of the harness, and they run in parallel.
function(orrery_cluster_test name)
  orrery_test(${name} SOURCES ${ARGN} processes.cpp load.cpp DEPS PkgConfig::hiredis orrery_base TIMEOUT 300)
  target_compile_definitions(${name} PRIVATE ORRERY_SERVER="$<TARGET_FILE:orrery-server>")
  add_dependencies(${name} orrery-server)
endfunction()

# Partitions, crashes and pauses under load.
orrery_cluster_test(cluster_test figure3.cpp figure3_test.cpp keyspace_test.cpp kill_test.cpp counters_test.cpp
                    turn_probes_test.cpp wait_test.cpp workload.cpp workload_kinds.cpp workload_test.cpp)
# Third-party clients, bad input, a full disk, and process handling.
orrery_cluster_test(cluster_clients_test clients_test.cpp garbage_test.cpp disk_full_test.cpp process_test.cpp)
# Starting with configuration files, supervisors and containers meant for Redis.
orrery_cluster_test(cluster_startup_test startup_test.cpp)
target_compile_definitions(cluster_startup_test PRIVATE
  ORRERY_REDIS_DIRECTIVES="${PROJECT_SOURCE_DIR}/tests/server/redis_directives.txt")
# Open files, memory, long pipelines.
orrery_cluster_test(cluster_resources_test resources_test.cpp)
# A disk whose writes neither complete nor fail.
add_library(orrery_hanging_disk SHARED hanging_disk.cpp)
target_link_libraries(orrery_hanging_disk PRIVATE orrery_flags)
orrery_note_listed(hanging_disk.cpp)
orrery_cluster_test(cluster_hanging_disk_test hanging_disk_test.cpp)
target_compile_definitions(cluster_hanging_disk_test PRIVATE ORRERY_HANGING_DISK="$<TARGET_FILE:orrery_hanging_disk>")
add_dependencies(cluster_hanging_disk_test orrery_hanging_disk)
# Table files that are damaged or missing.
orrery_cluster_test(cluster_damage_test damage_test.cpp)
# Values of many megabytes.
orrery_cluster_test(cluster_large_values_test large_values_test.cpp)
orrery_cluster_test(cluster_large_moves_test large_moves_test.cpp)
# Blocked clients.
orrery_cluster_test(cluster_blocking_test blocking_test.cpp)
# Real network partitions, if the kernel and our privileges allow them.
orrery_cluster_test(cluster_network_test figure3.cpp namespaces.cpp switchboard.cpp network_test.cpp)

# A cluster that grows and shrinks.
orrery_cluster_test(cluster_membership_test strict_clients.cpp membership_test.cpp)
# Clients of a node that leaves.
orrery_cluster_test(cluster_leaving_test leaving_test.cpp)
# New nodes that reach no member, or only one that is then lost.
orrery_cluster_test(cluster_newcomer_test newcomer_test.cpp)
# CLUSTER RESET.
orrery_cluster_test(cluster_reset_test reset_test.cpp)
orrery_cluster_test(cluster_reset_alone_test reset_alone_test.cpp)
# Rolling restarts and mixed versions.
orrery_cluster_test(cluster_upgrade_test strict_clients.cpp upgrade_test.cpp)
# Data written by earlier versions.
orrery_cluster_test(cluster_stored_data_test stored_data_test.cpp)
target_compile_definitions(cluster_stored_data_test PRIVATE ORRERY_STORED_DATA="${PROJECT_SOURCE_DIR}/tests/stored_data")
# How much data moves when members join and leave.
orrery_cluster_test(cluster_bytes_moved_test bytes_moved_test.cpp)

# The soak test: all faults together, for any duration. ctest runs it only briefly.
add_library(orrery_skewed_clock SHARED skewed_clock.cpp)
target_link_libraries(orrery_skewed_clock PRIVATE orrery_flags)
add_executable(soak soak.cpp nemesis.cpp nemesis_members.cpp workload.cpp workload_kinds.cpp namespaces.cpp switchboard.cpp processes.cpp
               load.cpp)
target_include_directories(soak PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(soak PRIVATE PkgConfig::hiredis orrery_base GTest::gtest orrery_flags)
target_compile_definitions(soak PRIVATE ORRERY_SERVER="$<TARGET_FILE:orrery-server>"
                           ORRERY_SKEWED_CLOCK="$<TARGET_FILE:orrery_skewed_clock>")
add_dependencies(soak orrery-server orrery_skewed_clock)
orrery_note_listed(skewed_clock.cpp soak.cpp nemesis.cpp nemesis_members.cpp)
add_test(NAME cluster_soak COMMAND soak --minutes 0.1 --round-seconds 10)
set_tests_properties(cluster_soak PROPERTIES TIMEOUT 300)
