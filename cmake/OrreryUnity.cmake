# Most of the time that a compiler spends on a source file goes into headers and templates that its neighbours use, too.
# A unity build does that work once: it compiles many sources as one unit. Names in anonymous namespaces must therefore
# be unique within a module, and within a folder of tests (.ci/check-names).
option(ORRERY_UNITY "Compile each folder of a target as one unit; OFF is quicker after a small edit" ON)

# Whole modules take the least processor time. But they leave many cores idle, and the largest takes 3 GB.
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
cmake_host_system_information(RESULT megabytes QUERY TOTAL_PHYSICAL_MEMORY)
set(suits_whole_modules OFF)
if(cores LESS_EQUAL 2 AND megabytes GREATER 12000)
  set(suits_whole_modules ON)
endif()
option(ORRERY_UNITY_MODULES "Compile each module of the product as one unit" ${suits_whole_modules})

if(ORRERY_UNITY)
  # GCC takes an included source for a header, and warns of classes that use its anonymous namespace.
  target_compile_options(orrery_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

# orrery_unity(TARGET [MODULE]): one unit per folder or module, so that a new file never moves another file into a different
# unit. Each unit costs time, so the subfolders of a folder belong to its unit.
function(orrery_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ORRERY_UNITY} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  if(ORRERY_UNITY_MODULES AND "MODULE" IN_LIST ARGN)
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP module)
    return()
  endif()
  foreach(source IN LISTS sources)
    get_filename_component(path ${source} ABSOLUTE)
    get_filename_component(folder ${path} DIRECTORY)
    if(source MATCHES "^([a-z_]+)/")
      set(folder ${CMAKE_MATCH_1})
    endif()
    get_filename_component(group ${folder} NAME)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()
