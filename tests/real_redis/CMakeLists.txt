# Starts a redis-server for tests that compare with it.
add_library(orrery_real_redis STATIC real_redis.cpp)
target_include_directories(orrery_real_redis PUBLIC ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(orrery_real_redis PUBLIC orrery_resp)
orrery_test_code(orrery_real_redis)
