orrery_test(server_config_test
  SOURCES command_line_test.cpp config_test.cpp redis_conf_test.cpp
  DEPS orrery_server orrery_resp_values orrery_real_redis
  LABELS quick)
target_compile_definitions(server_config_test PRIVATE
  ORRERY_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  ORRERY_REDIS_DIRECTIVES="${CMAKE_CURRENT_SOURCE_DIR}/redis_directives.txt")

orrery_test(server_metrics_test
  SOURCES container_limits_test.cpp enter_directory_test.cpp import_export_test.cpp loop_watch_test.cpp metrics_test.cpp
          disk_watch_test.cpp flow_control_test.cpp process_test.cpp batch_pipeline_test.cpp sentinel_map_test.cpp
          confined_scripts_test.cpp loop_window_test.cpp memory_budget_test.cpp data_limit_test.cpp
  DEPS orrery_server
  LABELS quick)

orrery_test(server_monitoring_test
  SOURCES backup_test.cpp console_test.cpp http_test.cpp stop_safety_test.cpp succession_test.cpp
  DEPS orrery_server
  LABELS quick)

orrery_test(server_follow_test
  SOURCES follow_test.cpp
  DEPS orrery_server orrery_command_harness
  LABELS quick)

orrery_test(server_user_seeds_test
  SOURCES user_seeds_test.cpp
  DEPS orrery_server orrery_memory_store
  LABELS quick)

# A Server on real loopback sockets, backed by in-memory keys and a fake cluster.
orrery_test(server_test
  SOURCES bad_input_test.cpp client_commands_test.cpp cluster_commands_test.cpp info_test.cpp limits_test.cpp pipeline_test.cpp
          multi_test.cpp push_test.cpp redirection_test.cpp script_cache_test.cpp
          faces_test.cpp server_commands_test.cpp session_test.cpp shutdown_test.cpp turns_test.cpp
  DEPS orrery_server orrery_resp_values PkgConfig::hiredis
  LABELS quick)
