"""redis-py takes another parser if hiredis is installed. compat/run hides it, so that all machines test the same."""
raise ImportError("compat/run hides hiredis")
