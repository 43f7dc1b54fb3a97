# One library per module; each links only what its row of docs/internals/architecture.md allows. The largest come first,
# so that a build does not end with one busy core.
foreach(module server replication commands storage types runtime scripting importer rdb ring acl messaging membership resp causality base)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${module}/CMakeLists.txt)
    add_subdirectory(${module})
  endif()
endforeach()
orrery_check_listed(${CMAKE_CURRENT_SOURCE_DIR})
