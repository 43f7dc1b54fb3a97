# Orrery's own trials: real nodes and real clients, while nodes die, pause or lose contact. compat/run runs all of them.
# ctest runs those below, in their quick form.
orrery_entry_test(trial backups)
orrery_entry_test(trial faces)
orrery_entry_test(trial monitoring/console)
orrery_entry_test(trial monitoring/http)
orrery_entry_test(trial newer-commands)
orrery_entry_test(trial restarts)
orrery_entry_test(trial settings)
orrery_entry_test(trial tls)
orrery_entry_test(trial transactions/redis-py)
orrery_entry_test(trial zones)

add_executable(trial_hiredis_messages messages/delivery/hiredis.cpp)
target_link_libraries(trial_hiredis_messages PRIVATE PkgConfig::hiredis)
orrery_test_code(trial_hiredis_messages)
