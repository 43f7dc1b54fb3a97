# Flags that hold for every target: warnings, sanitizers by preset, ccache where present.
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Build type" FORCE)
endif()

option(ORRERY_TESTS "Build tests, simulation and benchmarks" OFF)
option(ORRERY_CHECKS "Build the product with coverage marks and deliberate mistakes, which the simulation needs" OFF)
if(ORRERY_CHECKS)
  add_compile_definitions(ORRERY_MARKS ORRERY_MUTATIONS)
endif()

set(ORRERY_SANITIZE "" CACHE STRING "Sanitizers for -fsanitize=, for example address,undefined")
set(ORRERY_PROFILE "" CACHE STRING "For packaging/build: generate or use a profile")
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -fno-plt")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O1 -g1")
set(CMAKE_CXX_FLAGS_SANITIZE "-O0 -g1")
set(ORRERY_TEST_FLAGS $<$<CONFIG:Release>:-O0>)
set(ORRERY_HOT_TEST_FLAGS $<$<CONFIG:Release>:-O1>)

# Our own checks always run. The assertions in the headers of libraries run only in tests: Abseil's B-tree would make
# each comparison up to four times.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT ORRERY_TESTS)
  add_compile_definitions(NDEBUG)
endif()

# A command passes through many small functions in several modules, so a release inlines across them
# (docs/operate/performance.md). Test builds do not, because each of their programs would take a minute to link.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND NOT ORRERY_TESTS)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  set(CMAKE_CXX_FLAGS_RELEASE "-O3 -fno-plt")
  if(ORRERY_PROFILE STREQUAL "generate")
    # This program only counts. GCC adds its counters before these slow passes, so they can stay off.
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " -fprofile-generate --param inline-unit-growth=0 -fno-ipa-cp -fno-ipa-icf"
      " -fno-tree-loop-optimize -fno-tree-vectorize -fno-tree-pre -fno-code-hoisting -fno-tree-dominator-opts"
      " -fno-gcse -fno-gcse-after-reload -fno-rerun-cse-after-loop -fno-dse -fno-schedule-insns2")
  elseif(ORRERY_PROFILE STREQUAL "use")
    # Threads race on the counters, so these need correction. By default, GCC would optimize for size whatever the
    # training has missed or has run rarely. A function that was edited since just has no profile.
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " -fprofile-use -fprofile-correction -fprofile-partial-training"
      " --param hot-bb-count-ws-permille=999 -Wno-error=coverage-mismatch -Wno-missing-profile")
  else()
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " --param inline-unit-growth=100")
  endif()
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # GCC would clear small structs with `rep stos`, which is slow to start.
    string(APPEND CMAKE_CXX_FLAGS_RELEASE " -mstringop-strategy=libcall")
  endif()
endif()

# Reading the standard library's headers is half the work of a compilation. Either they are precompiled, which helps a first
# build, or ccache spares compilations that were done before; together they do not work.
option(ORRERY_PCH "Precompile the standard headers; OFF: use ccache, if it is there" ON)
find_program(ORRERY_CCACHE ccache)
if(ORRERY_CCACHE AND NOT ORRERY_PCH)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${ORRERY_CCACHE})
endif()

add_library(orrery_flags INTERFACE)
target_compile_options(orrery_flags INTERFACE -Wall -Wextra -Wpedantic -Wshadow -Wconversion
  -Wno-sign-conversion -Wnon-virtual-dtor -Woverloaded-virtual)
# Debian's Abseil includes <ciso646>, which answers with a #warning.
target_compile_options(orrery_flags INTERFACE -Wno-cpp)
# A newer compiler may have new warnings. They must not stop a user's build.
option(ORRERY_WERROR "Treat warnings as errors, as CI does" $ENV{ORRERY_WERROR})
if(ORRERY_WERROR)
  target_compile_options(orrery_flags INTERFACE -Werror)
endif()
if(ORRERY_SANITIZE)
  add_compile_options(-fsanitize=${ORRERY_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ORRERY_SANITIZE})
endif()

# orrery_precompile(TARGET [TEST]): what most sources include; for tests also GoogleTest.
if(ORRERY_PCH)
  set(headers <algorithm> <array> <charconv> <cstdint> <deque> <functional> <list> <map> <memory> <optional> <set> <span>
              <string> <string_view> <unordered_map> <utility> <variant> <vector>)
  file(GENERATE OUTPUT ${CMAKE_BINARY_DIR}/precompiled.cpp CONTENT "")
  find_package(Threads REQUIRED)
  add_library(orrery_headers OBJECT ${CMAKE_BINARY_DIR}/precompiled.cpp)
  target_link_libraries(orrery_headers PRIVATE orrery_flags Threads::Threads)
  target_precompile_headers(orrery_headers PRIVATE ${headers})
  if(ORRERY_TESTS)
    find_package(GTest REQUIRED)
    add_library(orrery_test_headers OBJECT ${CMAKE_BINARY_DIR}/precompiled.cpp)
    target_link_libraries(orrery_test_headers PRIVATE GTest::gtest orrery_flags Threads::Threads)
    # hiredis defines this macro for its users, and GCC rejects a header that was precompiled without it.
    set(ORRERY_TEST_MACROS $<$<CXX_COMPILER_ID:GNU>:_FILE_OFFSET_BITS=64>)
    target_compile_definitions(orrery_test_headers PRIVATE ${ORRERY_TEST_MACROS})
    target_compile_options(orrery_test_headers PRIVATE ${ORRERY_TEST_FLAGS})
    target_precompile_headers(orrery_test_headers PRIVATE ${headers} <gtest/gtest.h>)
  endif()
endif()
function(orrery_precompile target)
  if(NOT ORRERY_PCH)
    return()
  endif()
  if("TEST" IN_LIST ARGN)
    target_precompile_headers(${target} REUSE_FROM orrery_test_headers)
    target_compile_definitions(${target} PRIVATE ${ORRERY_TEST_MACROS})
  else()
    target_precompile_headers(${target} REUSE_FROM orrery_headers)
  endif()
endfunction()
