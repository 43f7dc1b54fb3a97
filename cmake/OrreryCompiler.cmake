# The compiler, the linker and the standard library. GCC and its library are newer than Debian's.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(gcc ${CMAKE_CXX_COMPILER})
else()
  find_program(gcc g++ REQUIRED NO_CACHE)
endif()
execute_process(COMMAND ${gcc} -dumpfullversion OUTPUT_VARIABLE gcc_version OUTPUT_STRIP_TRAILING_WHITESPACE)
if(gcc_version VERSION_LESS 16)
  message(FATAL_ERROR "Orrery needs GCC 16 or later, but ${gcc} is version ${gcc_version}. "
                      "Delete ${CMAKE_BINARY_DIR}, and build with .ci/build or with another CXX.")
endif()

# orrery_gcc_folder(VARIABLE FILE): the folder in which GCC has this file.
function(orrery_gcc_folder variable name)
  execute_process(COMMAND ${gcc} -print-file-name=${name} OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${path} path)
  cmake_path(GET path PARENT_PATH ${variable})
  return(PROPAGATE ${variable})
endfunction()

# Clang serves for the lint, the sanitizers and the fuzzer. By itself, it would take the library of Debian's GCC.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  orrery_gcc_folder(gcc_folder crtbegin.o)
  string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_folder}")
endif()

# Debian's GCC does this by default. Without it, the server would depend on dozens of Abseil's libraries.
add_link_options(LINKER:--as-needed)
# mold is quicker, but Debian 13's cannot read the linker scripts of GCC 16.
include(CheckLinkerFlag)
check_linker_flag(CXX -fuse-ld=mold ORRERY_MOLD_WORKS)
if(ORRERY_MOLD_WORKS)
  set(CMAKE_LINKER_TYPE MOLD)
endif()

# orrery_private_standard_library(EXPORTS): each program gets its own copy of the standard library. RocksDB and the other
# libraries keep using Debian's. The two must not mix, so the version script EXPORTS has to hide ours.
function(orrery_private_standard_library exports)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/exports.map CONTENT "{ ${exports} };\n")
  set(is_program "$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>")
  add_link_options($<${is_program}:-static-libstdc++>
                   $<${is_program}:LINKER:--version-script=${CMAKE_BINARY_DIR}/exports.map>)
endfunction()

if(NOT ORRERY_SANITIZE)
  # So the server runs on a Debian without GCC 16. Libraries must still see jemalloc's settings, and the checksum that
  # replaces RocksDB's (src/storage/rocks/log/log_checksum.cpp).
  orrery_private_standard_library("global: malloc_conf; _ZN7rocksdb6crc32c6ExtendEjPKcm; local: *;")
  add_link_options(LINKER:--undefined-version)  # not every program has them
elseif(ORRERY_SANITIZE STREQUAL "thread")
  # So the sanitizer can check all our uses of the library, and ignore RocksDB's (tests/uninstrumented_libraries.supp).
  # Its new and delete are for all. mold would ignore these patterns.
  orrery_private_standard_library("global: _Zn[wa]*; _Zd[la]*; local: _Z*;")
  set(CMAKE_LINKER_TYPE BFD)
  add_link_options(LINKER:--exclude-libs=libstdc++.a)  # it also has C names, such as the helper of call_once
else()
  # The address sanitizer must intercept calls to the shared library.
  orrery_gcc_folder(CMAKE_BUILD_RPATH libstdc++.so)
endif()
