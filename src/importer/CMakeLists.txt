# `orrery-server --import`: a client that sends the files of Redis to a running cluster.
orrery_module(importer
  SOURCES import_account.cpp import_main.cpp importer.cpp manifest.cpp progress.cpp socket_client.cpp source_files.cpp
  DEPS orrery_commands orrery_rdb orrery_types orrery_resp orrery_runtime_tls orrery_base fmt::fmt)
