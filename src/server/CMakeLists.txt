# The client side: settings, connections, and the commands that a node answers itself.
orrery_module(server
  SOURCES clients/client_memory.cpp clients/command_index.cpp clients/connection.cpp clients/connection_process.cpp clients/connection_replies.cpp clients/connection_unread.cpp
          clients/multi_state.cpp clients/server_call.cpp
          process/container_limits.cpp process/file_limit.cpp process/log.cpp process/memory_facts.cpp process/process.cpp clients/redirection.cpp server.cpp worker.cpp
          commands/client_filter.cpp commands/client_handlers.cpp commands/cluster_handlers.cpp
          commands/cluster_map.cpp commands/config_handlers.cpp commands/connection_handlers.cpp
          commands/debug_handler.cpp commands/debug_protocol.cpp commands/handler_tools.cpp commands/info_activity_sections.cpp
          commands/info_handlers.cpp commands/info_process_sections.cpp commands/lolwut_handler.cpp
          commands/memory_handlers.cpp commands/observation_handlers.cpp commands/process_handlers.cpp
          commands/exec_operation.cpp commands/function_handlers.cpp commands/ring_handlers.cpp
          commands/script_handlers.cpp commands/transaction_handlers.cpp commands/wait_handler.cpp
          config/announced_host.cpp config/config_file.cpp config/config_rewrite.cpp config/config_store.cpp config/inert_settings.cpp
          config/default_user.cpp config/file_directives.cpp config/inert_table.cpp config/inert_value.cpp config/command_line.cpp
          config/command_names.cpp config/redis_data.cpp config/system_check.cpp
          config/settings.cpp config/startup.cpp config/words.cpp
          clients/connection_pushes.cpp config/cluster_settings.cpp config/key_event_setting.cpp
          messages/invalidation.cpp messages/monitor.cpp messages/pubsub_handlers.cpp messages/subscribers.cpp
          messages/tracking_handlers.cpp messages/tracking_table.cpp
          commands/slot_stats_handler.cpp faces/endpoint.cpp faces/redirector.cpp faces/slot_map_replies.cpp
          config/follow_settings.cpp follow/applier.cpp follow/discovery.cpp follow/follower.cpp follow/following.cpp follow/link.cpp
          follow/node_environment.cpp follow/psync_parser.cpp follow/records.cpp follow/replica_handlers.cpp
          follow/cut_over.cpp follow/sweeps.cpp follow/translator.cpp
          export/export_operation.cpp export/export_walk.cpp export/spool_file.cpp export/sync_handlers.cpp
          import/import_account.cpp import/import_main.cpp import/importer.cpp import/manifest.cpp import/progress.cpp
          import/socket_client.cpp import/source_files.cpp
          metrics/histogram.cpp metrics/latency_monitor.cpp metrics/metrics.cpp metrics/sampler.cpp metrics/slowlog.cpp
          node/disk_watch.cpp node/loop_facts.cpp node/loop_watch.cpp
          scripts/library_set.cpp scripts/script_cache.cpp scripts/script_hooks.cpp scripts/script_kill.cpp
          scripts/script_registry.cpp scripts/script_resolver.cpp
  DEPS orrery_commands orrery_scripting orrery_replication orrery_membership orrery_messaging orrery_ring orrery_resp orrery_runtime_uv orrery_storage
       orrery_rdb orrery_types orrery_causality orrery_base
       spdlog::spdlog fmt::fmt PkgConfig::crypto)

# The program, and the code that assembles shards, links and the store into a node.
add_executable(orrery-server
  main.cpp node_main.cpp node/access.cpp node/database_warnings.cpp node/facts.cpp node/later_version.cpp node/node.cpp
  node/node_loop.cpp node/node_reset.cpp node/seed_dialer.cpp)
target_include_directories(orrery-server PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(orrery-server PRIVATE orrery_server orrery_storage orrery_types)
if(NOT ORRERY_SANITIZE)  # sanitizers bring their own allocator
  target_link_libraries(orrery-server PRIVATE PkgConfig::jemalloc)
endif()
orrery_compile(orrery-server)
