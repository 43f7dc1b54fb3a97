# orrery_module, orrery_test, orrery_bench: how every source, test and benchmark enters the build.
# Each of them refuses a .cpp file of its folder that nobody listed, so nothing can fall out silently.

set_property(GLOBAL PROPERTY ORRERY_LISTED "")

function(orrery_note_listed)
  foreach(source ${ARGN})
    set_property(GLOBAL APPEND PROPERTY ORRERY_LISTED ${CMAKE_CURRENT_SOURCE_DIR}/${source})
  endforeach()
endfunction()

# orrery_check_listed(FOLDER): fails the configuration if a .cpp below FOLDER belongs to no target.
# -DORRERY_REQUIRE_LISTED=OFF turns this off while a file is being written.
option(ORRERY_REQUIRE_LISTED "Refuse source files that no target lists" ON)
function(orrery_check_listed folder)
  if(NOT ORRERY_REQUIRE_LISTED)
    return()
  endif()
  get_property(listed GLOBAL PROPERTY ORRERY_LISTED)
  file(GLOB_RECURSE found CONFIGURE_DEPENDS ${folder}/*.cpp)
  foreach(source ${found})
    if(NOT source IN_LIST listed)
      message(FATAL_ERROR "${source} is listed in no CMakeLists.txt: it would never be built or run")
    endif()
  endforeach()
endfunction()

# orrery_compile(TARGET [MODULE]): what every target with sources gets: warnings, the unity build, a place in the list of sources.
function(orrery_compile target)
  target_link_libraries(${target} PRIVATE orrery_flags)
  orrery_unity(${target} ${ARGN})
  get_target_property(sources ${target} SOURCES)
  orrery_note_listed(${sources})
endfunction()

# orrery_test_code(TARGET [HOT]): the same for test code. Optimizing a test takes far longer than running it, so only HOT
# targets, in which the tests spend their time, are optimized.
function(orrery_test_code target)
  orrery_compile(${target})
  if("HOT" IN_LIST ARGN)
    target_compile_options(${target} PRIVATE ${ORRERY_HOT_TEST_FLAGS})
  else()
    target_compile_options(${target} PRIVATE ${ORRERY_TEST_FLAGS})
  endif()
endfunction()

# orrery_check_includes(MODULE [MAY_USE module ...] [FOLDERS folder ...]): fails the build at the first #include of a file in
# src/MODULE or include/orrery/MODULE that the module table of docs/internals/architecture.md does not allow (CheckIncludes.cmake).
function(orrery_check_includes module)
  cmake_parse_arguments(ARG "" "" "MAY_USE;FOLDERS" ${ARGN})
  list(JOIN ARG_MAY_USE "," may_use)
  list(JOIN ARG_FOLDERS "," folders)
  set(script ${PROJECT_SOURCE_DIR}/cmake/CheckIncludes.cmake)
  set(stamp ${CMAKE_CURRENT_BINARY_DIR}/${module}_includes.stamp)
  file(GLOB_RECURSE files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${module}/*.h ${PROJECT_SOURCE_DIR}/src/${module}/*.cpp
       ${PROJECT_SOURCE_DIR}/include/orrery/${module}/*.h)
  add_custom_command(OUTPUT ${stamp}
    COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DMODULE=${module} -DMAY_USE=${may_use} -DFOLDERS=${folders}
            -P ${script}
    COMMAND ${CMAKE_COMMAND} -E touch ${stamp}
    DEPENDS ${files} ${script}
    COMMENT "Checking the includes of ${module}"
    VERBATIM)
  add_custom_target(${module}_includes ALL DEPENDS ${stamp})
endfunction()

# orrery_module(NAME SOURCES a.cpp ... DEPS module-or-library ... [FOLDERS folder ...]): static library orrery_NAME. DEPS are
# all that its sources may include. FOLDERS: of its folders each may include only those before it.
function(orrery_module name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;FOLDERS" ${ARGN})
  add_library(orrery_${name} STATIC ${ARG_SOURCES})
  target_include_directories(orrery_${name} PUBLIC ${PROJECT_SOURCE_DIR}/include PRIVATE ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(orrery_${name} PUBLIC ${ARG_DEPS})
  orrery_precompile(orrery_${name})
  orrery_compile(orrery_${name} MODULE)
  if(IS_DIRECTORY ${PROJECT_SOURCE_DIR}/include/orrery/${name} OR name STREQUAL "server")
    set(modules ${ARG_DEPS})
    list(FILTER modules INCLUDE REGEX "^orrery_")
    list(TRANSFORM modules REPLACE "^orrery_" "")
    list(TRANSFORM modules REPLACE "^runtime_(tls|uv)$" "runtime")
    orrery_check_includes(${name} MAY_USE ${modules} FOLDERS ${ARG_FOLDERS})
  endif()
endfunction()

# orrery_test_program(NAME SOURCES a_test.cpp ... DEPS library ...): one GoogleTest binary.
function(orrery_test_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} GTest::gmock GTest::gtest_main)
  orrery_precompile(${name} TEST)
  orrery_test_code(${name})
endfunction()

# orrery_test(NAME SOURCES a_test.cpp ... DEPS library ... LABELS label ...): such a binary and its ctest entry.
# LABELS quick: fast enough for the test presets of the sanitizers.
add_custom_target(quick_tests)
function(orrery_test name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS;LABELS" ${ARGN})
  orrery_test_program(${name} SOURCES ${ARG_SOURCES} DEPS ${ARG_DEPS})
  add_test(NAME ${name} COMMAND ${name} --gtest_brief=1)
  if("quick" IN_LIST ARG_LABELS)
    add_dependencies(quick_tests ${name})
  endif()
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 LABELS "${ARG_LABELS}")
endfunction()

# orrery_entry_test(LABEL ENTRY): the quick form of an entry of compat/run, as the test LABEL_ENTRY.
function(orrery_entry_test label entry)
  string(REPLACE "/" "_" name ${entry})
  add_test(NAME ${label}_${name}
           COMMAND ${PROJECT_SOURCE_DIR}/compat/run --quick --server $<TARGET_FILE:orrery-server>
                   --work ${CMAKE_BINARY_DIR}/compat --json ${CMAKE_BINARY_DIR}/compat/${name}.json ${entry})
  set_tests_properties(${label}_${name} PROPERTIES RUN_SERIAL TRUE TIMEOUT 600 SKIP_RETURN_CODE 77 LABELS ${label})
endfunction()

# orrery_bench(NAME SOURCES a_bench.cpp ... DEPS library ... [BRIEFLY regex]): one Google Benchmark binary, run briefly by
# ctest; BRIEFLY: of the benchmarks whose names match alone.
function(orrery_bench name)
  cmake_parse_arguments(ARG "" "BRIEFLY" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_BRIEFLY)
    set(ARG_BRIEFLY .)
  endif()
  add_executable(${name} ${ARG_SOURCES})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR}/tests)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS} benchmark::benchmark_main)
  orrery_compile(${name})
  add_test(NAME ${name} COMMAND ${name} --benchmark_min_time=0.01 --benchmark_filter=${ARG_BRIEFLY})
  set_tests_properties(${name} PROPERTIES TIMEOUT 600 LABELS bench)
endfunction()
