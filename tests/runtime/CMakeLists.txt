orrery_test(runtime_test
  SOURCES frame_codec_test.cpp greeting_test.cpp link_rule_test.cpp loop_test.cpp no_netlink_test.cpp note_filter_test.cpp
          output_queue_test.cpp random_test.cpp side_thread_test.cpp task_thread_test.cpp tcp_test.cpp timer_heap_test.cpp
          tls_test.cpp
  DEPS orrery_runtime_uv
  LABELS quick)

orrery_test(peer_link_test
  SOURCES peer_stranger_test.cpp peer_threads_test.cpp peer_transport_test.cpp
  DEPS orrery_runtime_uv
  LABELS quick)
