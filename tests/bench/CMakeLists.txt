orrery_bench(resp_bench SOURCES resp_bench.cpp DEPS orrery_resp_values)
orrery_bench(storage_bench SOURCES storage_bench.cpp DEPS orrery_storage
             BRIEFLY "rows:1000/cache:0|Absent|present:1|rows:16/.*threads:2")
orrery_bench(commands_bench SOURCES commands_bench.cpp DEPS orrery_commands orrery_memory_store)
orrery_bench(collection_bench SOURCES collection_bench.cpp DEPS orrery_commands orrery_memory_store BRIEFLY "/10(000)?(/|$)")
orrery_bench(cluster_bench SOURCES cluster_bench.cpp DEPS orrery_commands orrery_replication orrery_memory_store BRIEFLY at_once:50/keys:5000)
