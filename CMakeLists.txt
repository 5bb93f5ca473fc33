cmake_minimum_required(VERSION 4.4)
project(synod VERSION 0.9.0 LANGUAGES CXX)
# What the program calls itself. Between releases it has the suffix -dev.
set(SYNOD_VERSION "${PROJECT_VERSION}-dev" CACHE INTERNAL "")

option(SYNOD_TESTS "build the tests" ON)
option(SYNOD_FUZZERS "build the fuzzers (clang)" OFF)
option(SYNOD_BENCH "build the benchmarks" ON)
option(SYNOD_PRECOMPILE "precompile standard headers" ON)
option(SYNOD_PURE_ONLY "build the pure folders only" OFF)
set(SYNOD_UNITY 0 CACHE STRING "how many sources of a folder are compiled as one (0: each alone)")
set(SYNOD_OPTIMIZED "" CACHE STRING "folders of src that a quick build optimizes: those that are measured")
set(SYNOD_UNOPTIMIZED "" CACHE STRING "a pattern of more libraries that the release build does not optimize: while you change them")
set(SYNOD_SANITIZE "" CACHE STRING "sanitizers, as -fsanitize= takes them")
include(cmake/python.cmake)

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

include(cmake/compiler.cmake)
include(cmake/system_stamp.cmake)
include(cmake/compiler_cache.cmake)
find_program(SYNOD_MOLD mold)
if(SYNOD_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

find_package(Threads REQUIRED)
find_package(fmt REQUIRED)
# C++ libraries are linked into the program: an executor is started for every task, and looking up
# 7,000 of their symbols was most of its start. C's, OpenSSL's among them, are the system's.
set(SYNOD_FMT fmt::fmt)
if(NOT SYNOD_SANITIZE)
  set(Boost_USE_STATIC_LIBS ON)
  set(Protobuf_USE_STATIC_LIBS ON)
  add_link_options(-static-libstdc++ -static-libgcc)
  add_library(synod_fmt STATIC cmake/fmt.cc)
  target_compile_definitions(synod_fmt PUBLIC
    $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
  target_include_directories(synod_fmt SYSTEM PUBLIC
    $<TARGET_PROPERTY:fmt::fmt,INTERFACE_INCLUDE_DIRECTORIES>)
  set(SYNOD_FMT synod_fmt)
endif()
if(SYNOD_TESTS)
  find_package(GTest REQUIRED)
  enable_testing()
endif()

# What every translation unit of ours is compiled with.
add_library(synod_options INTERFACE)
target_compile_options(synod_options INTERFACE
  -Wall -Wextra -Wconversion -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Werror
  -fno-omit-frame-pointer)
# The standard library checks its preconditions, as SYNOD_CHECK does ours: `*result` must hold a value.
target_compile_definitions(synod_options INTERFACE _GLIBCXX_ASSERTIONS)
if(SYNOD_FUZZERS)
  # The warnings are GCC's business.
  target_compile_options(synod_options INTERFACE -w)
else()
  # Designated initializers leave members out on purpose. The others are false positives in inlined code of
  # std::string and std::variant.
  target_compile_options(synod_options INTERFACE -Wno-missing-field-initializers -Wno-restrict
    -Wno-maybe-uninitialized -Wno-array-bounds -Wno-stringop-overflow -Wno-stringop-overread -Wno-dangling-pointer)
  # Collecting the compiler's garbage below a gigabyte only costs time.
  target_compile_options(synod_options INTERFACE --param=ggc-min-heapsize=1048576)
  if(SYNOD_UNITY)
    # A class private to a .cc file may hold members of its unnamed namespace; included by another
    # file, as here, it only looks like a header's.
    target_compile_options(synod_options INTERFACE -Wno-subobject-linkage)
  endif()
endif()
# Files are named by their paths below the root, by checks and by the debugger, whether the compiler is
# told where they are or, by its cache, how to get there.
file(RELATIVE_PATH up "${PROJECT_BINARY_DIR}" "${PROJECT_SOURCE_DIR}")
target_compile_options(synod_options INTERFACE "-ffile-prefix-map=${PROJECT_SOURCE_DIR}/="
  "-fmacro-prefix-map=${up}=")
if(SYNOD_SANITIZE)
  target_compile_options(synod_options INTERFACE -fsanitize=${SYNOD_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(synod_options INTERFACE -fsanitize=${SYNOD_SANITIZE})
  # Instrumented code draws false warnings, so GCC's manual advises against -Werror here. The other builds have it.
  target_compile_options(synod_options INTERFACE -Wno-error)
  if(SYNOD_SANITIZE MATCHES "undefined")
    # A check at each use of a pointer is half of the compiler's work, and what most of these find
    # the address sanitizer finds too.
    target_compile_options(synod_options INTERFACE -fno-sanitize=null,alignment,object-size
      -fno-sanitize=vptr,pointer-overflow,nonnull-attribute,returns-nonnull-attribute)
  endif()
endif()

if(SYNOD_FUZZERS)
  # What the fuzzers steer by; their own mains are linked in fuzz/.
  target_compile_options(synod_options INTERFACE -fsanitize=fuzzer-no-link)
endif()

include(cmake/cold_code.cmake)
include(cmake/precompiled.cmake)
include(cmake/re2.cmake)
include(cmake/synod.cmake)
if(SYNOD_PRECOMPILE)
  set(headers pch.h)
  if(SYNOD_UNITY)
    list(APPEND headers platform_pch.h)
  endif()
  foreach(level IN LISTS SYNOD_LEVELS)
    synod_precompiled_header(${level} HEADERS ${headers} OPTIONS ${SYNOD_FLAGS_${level}} -fno-exceptions)
  endforeach()
  if(SYNOD_TESTS)
    synod_precompiled_header(test HEADERS ${headers} test_pch.h OPTIONS -O0 LINKS GTest::gmock)
  endif()
endif()

if(SYNOD_TESTS)
  add_library(synod_test_main STATIC cmake/test_main.cc)
  target_link_libraries(synod_test_main PUBLIC GTest::gmock PRIVATE synod_options)
  target_compile_definitions(synod_test_main PRIVATE SYNOD_ROOT="${PROJECT_SOURCE_DIR}")
endif()

# The folders, floor by floor (docs/internals/design.md, section 2).
set(SYNOD_PURE_FOLDERS
  orchestration/controllers/autoscale/core
  orchestration/controllers/apply/core
  orchestration/content
  orchestration/controllers/projects/core orchestration/services/view
  platform/base platform/ports coordination/paxos coordination/zkwire orchestration/resources coordination/znode
  orchestration/allocator orchestration/master/core orchestration/agent/core orchestration/services/core
  orchestration/services/jobs orchestration/controllers/ensembles/core network/names/core network/names/dns
  network/names/xds network/routing coordination/keyspace orchestration/services/placement orchestration/volumes
  orchestration/replication/core
  orchestration/services/forecast orchestration/controllers/nodes/core orchestration/operations/core
  orchestration/controllers/volumes/core orchestration/controllers/upgrade/core orchestration/controllers/duties/core)
set(SYNOD_FOLDERS
  platform/base platform/json platform/yaml platform/ports
  coordination/paxos coordination/zkwire orchestration/mesos orchestration/resources
  platform/machine platform/access coordination/znode coordination/zkdata coordination/mirror coordination/storage
  coordination/keyspace coordination/etcdwire
  orchestration/translate orchestration/allocator coordination/zkclient
  orchestration/content
  platform/http platform/grpc orchestration/mesosclient orchestration/containerizer coordination/election
  orchestration/operations/core orchestration/operations orchestration/controllers/volumes/core
  orchestration/conditions
  orchestration/replication/core orchestration/replication orchestration/controllers/replication
  orchestration/rights orchestration/master/core orchestration/controllers/nodes/core
  orchestration/services/placement orchestration/volumes
  orchestration/agent/core orchestration/services/core orchestration/services/jobs orchestration/controllers/ensembles/core
  network/names/core network/names/dns network/names/xds network/routing network/names/calls network/proxy network/names
  network/names/ads
  orchestration/services/forecast orchestration/services/view
  orchestration/services/spec orchestration/services/records orchestration/services/explain
  orchestration/services/apply
  orchestration/services/marathon orchestration/services/metronome orchestration/controllers/volumes orchestration/compose
  orchestration/controllers/ensembles orchestration/controllers/nodes
  orchestration/controllers/apply/core orchestration/controllers/routes
  orchestration/controllers/certificates/core orchestration/controllers/certificates
  orchestration/controllers/apply
  orchestration/controllers/autoscale/core orchestration/controllers/autoscale
  orchestration/controllers/projects/core orchestration/controllers/projects
  orchestration/controllers/content
  orchestration/controllers/upgrade/core orchestration/controllers/upgrade orchestration/controllers/health
  orchestration/controllers/duties/core orchestration/controllers/duties
  coordination/coordinator orchestration/executor orchestration/master orchestration/agent orchestration/services
  network/ingress network/dockerapi network/dataplane
  orchestration/jvm
  server/config server/session server/dataplane server/etcd server/duties server/acme server/node
  server/calls server/processes server/roles server/main cli)
if(SYNOD_TESTS)
  add_subdirectory(test/script)
endif()
foreach(folder IN LISTS SYNOD_FOLDERS)
  if(SYNOD_PURE_ONLY AND NOT folder IN_LIST SYNOD_PURE_FOLDERS)
    continue()
  endif()
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/src/${folder}/CMakeLists.txt")
    add_subdirectory(src/${folder})
  endif()
endforeach()
include(cmake/old_glibc.cmake)
set(folders sim bench)
if(SYNOD_TESTS)
  set(folders sim test test/release bench fuzz interop)
endif()
foreach(folder IN LISTS folders)
  if(NOT SYNOD_PURE_ONLY AND EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt")
    add_subdirectory(${folder})
  endif()
endforeach()
get_property(tests GLOBAL PROPERTY SYNOD_TESTS_TXT)
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/tests.txt" CONTENT "${tests}" @ONLY)
