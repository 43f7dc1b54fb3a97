# A whole node, and the program around it. FOLDERS in order: each may include those before it.
orrery_module(server
  FOLDERS config process metrics health ports users session context faces scripts follow clients pushes sentinel worker export
          commands console http node program
  SOURCES
    config/announced_host.cpp config/cluster_settings.cpp config/command_line.cpp config/command_names.cpp
    config/config_file.cpp config/config_rewrite.cpp config/config_store.cpp config/declared_users.cpp
    config/eviction_settings.cpp
    config/file_directives.cpp config/follow_settings.cpp config/inert_settings.cpp config/inert_table.cpp
    config/inert_value.cpp config/key_event_setting.cpp config/memory_units.cpp config/redis_data.cpp config/settings.cpp
    config/startup.cpp config/system_check.cpp config/tls_contexts.cpp config/tls_settings.cpp
    config/user_settings.cpp config/sentinel_settings.cpp
    process/container_limits.cpp process/file_limit.cpp process/log.cpp
    process/memory_budget.cpp process/memory_facts.cpp process/process.cpp
    process/daemon.cpp process/escapes.cpp process/log_line.cpp process/signals.cpp
    metrics/histogram.cpp metrics/latency_monitor.cpp metrics/metrics.cpp metrics/slowlog.cpp
    metrics/hot_keys.cpp metrics/top_keys.cpp metrics/traffic_history.cpp
    health/member_report.cpp health/node_health.cpp health/stop_safety.cpp
    health/backup_record.cpp health/cluster_history.cpp health/succession.cpp
    health/differing_settings.cpp health/zone_warnings.cpp
    ports/loop_facts.cpp
    users/acl_log.cpp users/user_changes.cpp users/user_table.cpp
    session/command_index.cpp session/multi_state.cpp
    faces/cluster_map.cpp faces/endpoint.cpp faces/redirection.cpp faces/redirector.cpp faces/slot_map_replies.cpp
    scripts/library_set.cpp scripts/script_cache.cpp scripts/script_registry.cpp scripts/script_resolver.cpp
    scripts/confined_scripts.cpp scripts/library_changes.cpp scripts/batch_pipeline.cpp
    scripts/convoy_policy.cpp scripts/pipeline_member.cpp
    follow/applier.cpp follow/cut_over.cpp follow/discovery.cpp follow/follower.cpp follow/following.cpp follow/link.cpp
    follow/node_environment.cpp follow/psync_parser.cpp follow/records.cpp follow/sweeps.cpp follow/translator.cpp
    clients/addition_order.cpp
    clients/client_eviction.cpp clients/client_list.cpp clients/client_memory.cpp clients/command_record.cpp
    clients/connection.cpp clients/connection_process.cpp clients/connection_pushes.cpp clients/connection_replies.cpp
    clients/connection_turns.cpp clients/connection_unread.cpp clients/flow_control.cpp clients/loop_window.cpp
    clients/connection_login.cpp clients/monitor_feed.cpp clients/refusal_record.cpp clients/turn_lines.cpp
    pushes/invalidation.cpp pushes/subscribers.cpp pushes/tracking_table.cpp
    sentinel/sentinel_map.cpp sentinel/sentinel_replies.cpp sentinel/sentinel_watch.cpp
    worker/command_checks.cpp worker/sampler.cpp worker/script_hooks.cpp worker/script_kill.cpp worker/server.cpp
    worker/server_call.cpp worker/worker.cpp worker/client_review.cpp worker/user_editor.cpp worker/node_totals.cpp
    worker/catalog_catch_up.cpp worker/pipeline_checks.cpp worker/pipeline_entry.cpp
    export/export_operation.cpp export/export_walk.cpp export/spool_file.cpp
    export/backup_file.cpp export/backup_rule.cpp export/backups.cpp export/cluster_export.cpp
    export/dump_file.cpp export/file_exporter.cpp export/rdb_file.cpp
    export/migrate_operation.cpp export/migrate_target.cpp
    commands/acl_change_handlers.cpp commands/acl_handlers.cpp commands/migrate_handler.cpp
    commands/client_filter.cpp commands/client_handlers.cpp commands/cluster_handlers.cpp commands/config_handlers.cpp
    commands/connection_handlers.cpp commands/debug_handler.cpp commands/debug_protocol.cpp commands/exec_operation.cpp
    commands/function_handlers.cpp commands/handler_tools.cpp commands/info_activity_sections.cpp commands/info_handlers.cpp
    commands/info_process_sections.cpp commands/lolwut_handler.cpp commands/memory_handlers.cpp
    commands/observation_handlers.cpp commands/process_handlers.cpp commands/pubsub_handlers.cpp commands/saves.cpp
    commands/replica_handlers.cpp commands/ring_handlers.cpp commands/script_handlers.cpp commands/server_commands.cpp
    commands/slot_stats_handler.cpp commands/subscription_change.cpp
    commands/sync_handlers.cpp commands/tracking_handlers.cpp
    commands/transaction_handlers.cpp commands/wait_handler.cpp commands/sentinel_handlers.cpp
    commands/hot_key_handlers.cpp
    console/cluster_picture.cpp console/key_lookup.cpp console/member_summary.cpp
    http/exchanges.cpp http/exposition.cpp http/gate.cpp http/metrics_cluster.cpp http/metrics_commands.cpp
    http/metrics_page.cpp http/metrics_storage.cpp http/probes.cpp http/request.cpp http/response.cpp http/site.cpp
    http/console_pages.cpp
    node/access.cpp node/database_warnings.cpp node/disk_watch.cpp node/facts.cpp node/long_steps.cpp node/loop_commands.cpp
    node/data_limit.cpp node/disk_limit.cpp node/eviction_gate.cpp
    node/loop_gauges.cpp node/loop_watch.cpp node/node.cpp node/node_loop.cpp node/node_reset.cpp node/part_options.cpp
    node/row_recovery.cpp node/loop_mail.cpp node/health_watch.cpp
    program/client_ports.cpp program/later_version.cpp program/node_main.cpp program/real_machine.cpp program/rocks_disk.cpp
    program/seed_dialer.cpp program/tls_reloader.cpp program/exposure.cpp program/http_ports.cpp program/listen.cpp
    program/name_keeper.cpp
  DEPS orrery_acl orrery_importer orrery_commands orrery_scripting orrery_replication orrery_membership orrery_messaging orrery_ring
       orrery_resp orrery_runtime_uv orrery_storage orrery_rdb orrery_types orrery_causality orrery_base
       spdlog::spdlog fmt::fmt PkgConfig::crypto)

# The console's page is a target of its own, so a change to it builds in seconds. As a source of orrery_server, it would
# also make that module's compilation wait for all of its libraries.
file(GLOB page_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/console/page/*)
list(JOIN page_files "," page_list)
set(embed_page ${PROJECT_SOURCE_DIR}/cmake/EmbedPage.cmake)
add_custom_command(OUTPUT page_files.cpp
  COMMAND ${CMAKE_COMMAND} -DFILES=${page_list} -DOUTPUT=page_files.cpp -P ${embed_page}
  DEPENDS ${page_files} ${embed_page}
  VERBATIM)
add_library(orrery_console_page STATIC ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp)
target_include_directories(orrery_console_page PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(orrery_console_page PRIVATE orrery_flags)
target_link_libraries(orrery_server PUBLIC orrery_console_page)

add_executable(orrery-server main.cpp)
target_include_directories(orrery-server PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(orrery-server PRIVATE orrery_server)
if(NOT ORRERY_SANITIZE)  # sanitizers bring their own allocator
  target_link_libraries(orrery-server PRIVATE PkgConfig::jemalloc)
endif()
orrery_compile(orrery-server)
