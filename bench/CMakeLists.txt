# Benchmarks: one program, a file for each folder of src that is measured. `./dev bench` runs it.
if(NOT SYNOD_BENCH)
  return()
endif()
find_package(benchmark REQUIRED)
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc")
add_executable(synod_bench ${sources})
target_link_libraries(synod_bench PRIVATE synod_master synod_master_core synod_mesos synod_options
  benchmark::benchmark_main)
target_include_directories(synod_bench PRIVATE "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}")

# The coordination service beside Apache ZooKeeper and a server that does almost nothing.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/coordination/*.cc")
add_executable(coordination_bench ${sources})
find_package(OpenSSL REQUIRED)
target_link_libraries(coordination_bench PRIVATE synod_options OpenSSL::SSL)
target_include_directories(coordination_bench PRIVATE "${PROJECT_SOURCE_DIR}")

# The allocator at the shapes of Mesos' own benchmarks.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/allocator/*.cc")
add_executable(allocator_bench ${sources})
target_link_libraries(allocator_bench PRIVATE synod_allocator synod_options)
target_include_directories(allocator_bench PRIVATE "${PROJECT_SOURCE_DIR}")

# A master over real connections, with simulated agents or a real one.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/master/*.cc")
add_executable(master_bench ${sources} coordination/servers.cc coordination/session.cc
  coordination/stop.cc coordination/tls.cc)
target_link_libraries(master_bench PRIVATE synod_mesos synod_options OpenSSL::SSL)
target_include_directories(master_bench PRIVATE "${PROJECT_SOURCE_DIR}")

# What callgrind counts (tools/instructions.py, bench/instructions.txt).
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/instructions/*.cc")
add_executable(instructions_bench ${sources} allocator/cluster.cc)
target_link_libraries(instructions_bench PRIVATE synod_master synod_coordinator synod_services_core
  synod_sim synod_options)
target_include_directories(instructions_bench PRIVATE "${PROJECT_SOURCE_DIR}")
# Debian's valgrind finds no names in what mold has linked.
target_link_options(instructions_bench PRIVATE -fuse-ld=bfd)
# Counts depend on how it was compiled: the bounds are those of the release build.
if(SYNOD_TESTS AND NOT SYNOD_SANITIZE AND CMAKE_CXX_FLAGS MATCHES "-O2")
  add_test(NAME instructions COMMAND "${SYNOD_TEST_PYTHON}" "${PROJECT_SOURCE_DIR}/tools/instructions.py"
    $<TARGET_FILE:instructions_bench>)
  set_tests_properties(instructions PROPERTIES TIMEOUT 300 LABELS rest PROCESSORS 2)
endif()

# Linked as the program is, or they would measure unoptimized copies of templates that it never runs.
if(SYNOD_COLD)
  foreach(program synod_bench instructions_bench)
    synod_link_optimized_first(${program})
  endforeach()
endif()

# A plain `./dev test` runs none of them, and so does not wait for them.
set(benchmarks synod_bench coordination_bench allocator_bench master_bench instructions_bench)
set_target_properties(${benchmarks} PROPERTIES EXCLUDE_FROM_ALL ON)
add_custom_target(benchmarks DEPENDS ${benchmarks})
