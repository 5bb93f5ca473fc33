# Precompiled headers, each built once and shared by all targets. GCC uses one only with the flags and definitions that
# it was built with, so there is one for each level of cold_code.cmake, and one for the tests.
#
# GCC instantiates the templates that a precompiled header uses again in every unit. So only headers that most folders
# need belong in it: with the Mesos messages, an empty file takes three times as long.

# Errors are values here, and exception cleanups are a fifth of the compiler's work. These folders wrap libraries that
# throw. They keep exceptions, and so cannot use the precompiled headers.
set(SYNOD_THROWING_TARGETS synod_json synod_machine synod_http synod_server_config)

# synod_precompiled_header(NAME HEADERS h... OPTIONS o... [LINKS l...]): the target synod_NAME_pch, of headers in cmake/.
function(synod_precompiled_header name)
  cmake_parse_arguments(arg "" "" "HEADERS;OPTIONS;LINKS" ${ARGN})
  set(target synod_${name}_pch)
  add_library(${target} STATIC "${PROJECT_SOURCE_DIR}/cmake/pch.cc")
  target_link_libraries(${target} PUBLIC synod_options ${SYNOD_FMT} ${arg_LINKS})
  target_compile_options(${target} PRIVATE ${arg_OPTIONS})
  target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/src")
  # Each checkout has the same text, which names the headers relative to itself: the compiler cache hashes that text.
  set(directory "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir")
  file(RELATIVE_PATH headers "${directory}" "${PROJECT_SOURCE_DIR}/cmake")
  list(TRANSFORM arg_HEADERS REPLACE ".+" "\"${headers}/\\0\"")
  target_precompile_headers(${target} PRIVATE ${arg_HEADERS})
  # The result differs from run to run, so each checkout compiles its own. The compiler cache hashes the .sum file in
  # its place, and the headers through the dependencies of each object (-fpch-deps).
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "${SYNOD_UNCACHED_LAUNCHER}")
  file(CONFIGURE OUTPUT "${directory}/cmake_pch.hxx.gch.sum" CONTENT "${name}\n")
endfunction()

function(synod_use_precompiled_header target name)
  if(SYNOD_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM synod_${name}_pch)
    target_compile_options(${target} PRIVATE -fpch-deps)
  endif()
endfunction()

# Gives a target of the program its level of optimization and the precompiled header for it.
function(synod_precompile target)
  synod_level_of(${target} level)
  target_compile_options(${target} PRIVATE ${SYNOD_FLAGS_${level}})
  if(NOT target IN_LIST SYNOD_THROWING_TARGETS)
    target_compile_options(${target} PRIVATE -fno-exceptions)
    synod_use_precompiled_header(${target} ${level})
  endif()
endfunction()
