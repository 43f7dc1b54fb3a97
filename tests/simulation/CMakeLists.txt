# The simulation links the regular product libraries. ORRERY_CHECKS enables their coverage marks and the mutations
# (deliberate bugs) that the checkers must catch.
if(NOT ORRERY_CHECKS)
  file(GLOB_RECURSE sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.cpp)
  orrery_note_listed(${sources})
  return()
endif()

set(simulation_sources
  checkers.cpp checkers_at_rest.cpp checkers_incarnations.cpp checkers_damage.cpp client_gate.cpp cluster.cpp cluster_operations.cpp copies.cpp derived.cpp describe.cpp element_check.cpp history.cpp key_kinds.cpp linearizability.cpp nemesis.cpp network.cpp
  options.cpp queue_check.cpp replay.cpp run.cpp scale/detector_scale.cpp scale/gossip_scale.cpp
  scale/ring_scale.cpp scale/scale.cpp scheduler.cpp shared_rings.cpp node_probes.cpp sim_client.cpp sim_executor.cpp sim_loop.cpp sim_machine.cpp sim_node.cpp chunk_check.cpp sketch_check.cpp stream_check.cpp survey_check.cpp
  transactions/batches.cpp transactions/isolation_check.cpp transactions/pipeline_check.cpp
  transactions/transaction_checkers.cpp transactions/transaction_kinds.cpp workload.cpp)
add_library(orrery_simulation STATIC ${simulation_sources})
target_include_directories(orrery_simulation PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_simulation PUBLIC orrery_server orrery_memory_store orrery_ring_diff)
if(NOT ORRERY_SANITIZE)  # a sixth of the time goes into the allocator
  target_link_libraries(orrery_simulation PUBLIC PkgConfig::jemalloc)
endif()
orrery_test_code(orrery_simulation HOT)

add_executable(simulate simulate.cpp)
target_link_libraries(simulate PRIVATE orrery_simulation)
orrery_test_code(simulate HOT)

orrery_test(simulation_seeds_test
  SOURCES linearizability_test.cpp seeds_test.cpp
  DEPS orrery_simulation)
set_tests_properties(simulation_seeds_test PROPERTIES TIMEOUT 1200)  # it shares two cores with three other tests
orrery_test(simulation_scenarios_test
  SOURCES scenarios/incarnation_scenarios.cpp scenarios/crash_scenarios.cpp scenarios/damage_scenarios.cpp scenarios/found_scenarios.cpp scenarios/leaving_scenarios.cpp scenarios/membership_scenarios.cpp scenarios/merge_scenarios.cpp
          scenarios/lone_home_scenarios.cpp scenarios/partition_scenarios.cpp scenarios/scenario.cpp scenarios/stream_scenarios.cpp scenarios/transaction_scenarios.cpp scenarios/transfer_scenarios.cpp
          scenarios/trim_scenarios.cpp scenarios/crowded_slot_scenarios.cpp scenarios/large_transaction_scenarios.cpp
          scenarios/withdrawal_scenarios.cpp scenarios/worker_scenarios.cpp
          scenarios/eviction_scenarios.cpp scenarios/transaction_group_scenarios.cpp
          scenarios/contention_scenarios.cpp scenarios/script_scenarios.cpp
          scenarios/node_scenarios.cpp scenarios/time_scenarios.cpp scenarios/in_place_scenarios.cpp
          scenarios/long_merge_scenarios.cpp scenarios/long_message_scenarios.cpp
          scenarios/large_row_scenarios.cpp scenarios/many_sets_scenarios.cpp
          scenarios/late_write_scenarios.cpp scenarios/old_event_scenarios.cpp
          scenarios/long_removal_scenarios.cpp scenarios/long_repair_scenarios.cpp scenarios/long_script_scenarios.cpp
          scenarios/long_work_scenarios.cpp scenarios/large_string_scenarios.cpp scenarios/user_scenarios.cpp
          scenarios/disk_read_scenarios.cpp scenarios/disk_room_scenarios.cpp scenarios/slow_sync_scenarios.cpp
          scenarios/home_read_scenarios.cpp scenarios/pause_scenarios.cpp scenarios/visit_scenarios.cpp
          scenarios/receipt_scenarios.cpp scenarios/restart_scenarios.cpp scenarios/zone_scenarios.cpp
  DEPS orrery_simulation)

orrery_test(simulation_scale_test
  SOURCES scale/scale_test.cpp
  DEPS orrery_simulation)

# Runs all mutations that scenarios detect, and a few others. Run the script directly to try them all.
add_test(NAME simulation_mutations
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutations $<TARGET_FILE:simulate> 300
          scenarios no-commit-point voided-by-bare-dot clock-advanced-on-partial-merge
          pipelined-transactions-overtake unordered-pipelines-overtake-in-a-slot)
# They need four and eight minutes of a slow core, and share two cores with three other tests.
set_tests_properties(simulation_scenarios_test PROPERTIES TIMEOUT 1200)
set_tests_properties(simulation_mutations PROPERTIES TIMEOUT 1800)
