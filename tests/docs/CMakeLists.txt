# Tests of the manual: its list of commands, its Python programs and its links.
foreach(name commands samples links)
  add_test(NAME docs_${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
  set_tests_properties(docs_${name} PROPERTIES TIMEOUT 180 ENVIRONMENT ORRERY_SERVER=$<TARGET_FILE:orrery-server>)
endforeach()
