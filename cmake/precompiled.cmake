# Precompiled headers, each built once and shared by all targets: standard headers (pch.h), these with
# the Mesos messages (mesos_pch.h, cold_pch.h), and these with GoogleTest (test_pch.h).

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # CMake would also name the header itself, by an absolute path that differs in each checkout.
  set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
endif()

# Errors are values here, and exception cleanups are a fifth of the compiler's work. These folders wrap libraries that
# throw. They keep exceptions, and so cannot use the precompiled headers.
set(SYNOD_THROWING_TARGETS synod_json synod_machine synod_http synod_server_config)

# synod_precompiled_header(NAME [LINKS...]): cmake/NAME.h as the target synod_NAME.
function(synod_precompiled_header name)
  set(target synod_${name})
  add_library(${target} STATIC "${PROJECT_SOURCE_DIR}/cmake/pch.cc")
  target_link_libraries(${target} PUBLIC synod_options ${SYNOD_FMT} ${ARGN})
  if(NOT name STREQUAL "test_pch")
    target_compile_options(${target} PRIVATE -fno-exceptions)
  endif()
  # In quotes it is included by this name; else by its absolute path, and the compiler cache would know
  # nothing of what another checkout has compiled.
  target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/cmake")
  target_precompile_headers(${target} PRIVATE "\"${name}.h\"")
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_compile_options(${target} PRIVATE -fpch-preprocess)
    return()
  endif()
  if(SYNOD_UNITY)
    target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/src")
    target_compile_definitions(${target} PRIVATE SYNOD_PRECOMPILE_PLATFORM)
  endif()
  # clang writes absolute paths into the result, so each checkout compiles its own. The compiler cache hashes
  # the .sum file in its place, and the headers through the dependencies of each object.
  set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  file(CONFIGURE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${target}.dir/cmake_pch.hxx.pch.sum"
    CONTENT "${name}\n")
endfunction()

# For the folders that link the Mesos messages. They are most of the code and little of the tests' time, and
# optimizing instrumented code more than doubles the time to compile it.
function(synod_unoptimized_if_sanitized target)
  if(SYNOD_SANITIZE)
    target_compile_options(${target} PRIVATE -O0)
  endif()
endfunction()

function(synod_links_messages target result)
  set(open ${target})
  set(seen "")
  while(open)
    list(POP_FRONT open one)
    if(TARGET ${one} AND NOT one IN_LIST seen)
      list(APPEND seen ${one})
      get_target_property(own ${one} LINK_LIBRARIES)
      get_target_property(passed ${one} INTERFACE_LINK_LIBRARIES)
      set(links ${own} ${passed})
      list(FILTER links INCLUDE REGEX "^synod_")
      list(APPEND open ${links})
    endif()
  endwhile()
  if(synod_mesos_messages IN_LIST seen)
    set(${result} ON PARENT_SCOPE)
  endif()
endfunction()

# Call it after target_link_libraries.
function(synod_precompile target)
  if(NOT SYNOD_PRECOMPILE)
    return()
  endif()
  set(cold OFF)
  if(SYNOD_COLD AND target MATCHES "${SYNOD_COLD_TARGETS}")
    set(cold ON)
    synod_unoptimized(${target})
  elseif(SYNOD_COLD AND target MATCHES "${SYNOD_WARM_TARGETS}")
    synod_lightly_optimized(${target})
  endif()
  if(target IN_LIST SYNOD_THROWING_TARGETS)
    return()
  endif()
  target_compile_options(${target} PRIVATE -fno-exceptions)
  if(cold)
    target_precompile_headers(${target} REUSE_FROM synod_cold_pch)
    return()
  endif()
  set(messages OFF)
  synod_links_messages(${target} messages)
  # gcc reads a precompiled header whole, which costs more than it saves where the messages are not used.
  if(messages AND TARGET synod_mesos_pch AND NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    target_precompile_headers(${target} REUSE_FROM synod_mesos_pch)
    synod_unoptimized_if_sanitized(${target})
  else()
    target_precompile_headers(${target} REUSE_FROM synod_pch)
  endif()
endfunction()
