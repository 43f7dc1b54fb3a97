"""redis-py takes another parser if hiredis is installed. compat/run hides it, so that all machines run the same tests."""
raise ImportError("compat/run hides hiredis")
