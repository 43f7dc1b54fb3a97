# Most of the time that a compiler spends on a source file goes into headers and templates that its neighbours use, too.
# A unity build does that work once: it compiles the sources of a target that share a folder as one unit. Names in
# anonymous namespaces must therefore be unique among those sources (.ci/check-names).
option(ORRERY_UNITY "Compile each folder of a target as one unit; OFF is quicker after a small edit" ON)

if(ORRERY_UNITY)
  # GCC takes an included source for a header, and warns of classes that use its anonymous namespace.
  target_compile_options(orrery_flags INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
endif()

# orrery_unity(TARGET): one unit per folder, so that a new file never moves another file into a different unit. Each unit
# costs time, so the subfolders of a folder belong to its unit.
function(orrery_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${ORRERY_UNITY} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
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
