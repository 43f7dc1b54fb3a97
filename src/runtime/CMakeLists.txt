find_package(Threads REQUIRED)

# The interfaces, and implementations that need only the standard library.
orrery_module(runtime
  SOURCES lazily_freed.cpp random.cpp task_thread.cpp timer_heap.cpp
  DEPS orrery_base Threads::Threads)

# The greeting and the framing of links between nodes. Pure functions of bytes, without sockets.
orrery_module(peer_link
  SOURCES frame_codec.cpp greeting.cpp greeting_wire.cpp hmac.cpp
  DEPS orrery_base PkgConfig::crypto)

# TLS, also without sockets.
orrery_module(runtime_tls
  SOURCES tls_context.cpp tls_session.cpp
  DEPS orrery_base PkgConfig::ssl PkgConfig::crypto)

# The only sources that include <uv.h>.
orrery_module(runtime_uv
  SOURCES uv/listen_address.cpp uv/loop.cpp uv/loop_thread.cpp uv/output_queue.cpp uv/peer_connection.cpp uv/peer_links.cpp
          uv/peer_listener.cpp uv/peer_transport.cpp side_thread.cpp uv/socket.cpp uv/tcp_connection.cpp
          uv/tcp_connection_tls.cpp uv/tcp_listener.cpp uv/host_lookup.cpp uv/termination.cpp
  DEPS orrery_runtime orrery_runtime_tls orrery_peer_link orrery_base PkgConfig::libuv Threads::Threads)
