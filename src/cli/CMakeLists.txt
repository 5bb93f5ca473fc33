# The one folder that sees all of src. main.cc becomes the program; the rest is a library, so that
# its parts can be tested.

file(GLOB sources CONFIGURE_DEPENDS "*.cc")
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test\\.cc$")
list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cc$")

add_subdirectory(client)
add_subdirectory(content)
add_subdirectory(apps)
add_subdirectory(apply)
add_subdirectory(tasks)
add_subdirectory(auth)
add_subdirectory(zk)
add_subdirectory(data)
add_subdirectory(cluster)
add_subdirectory(nodes)
add_subdirectory(upgrade)
add_subdirectory(duties)
add_subdirectory(projects)
add_subdirectory(compose)

add_library(synod_cli STATIC ${sources})
target_include_directories(synod_cli PUBLIC "${PROJECT_SOURCE_DIR}/src")
target_link_libraries(synod_cli PUBLIC synod_options synod_base synod_ports
  synod_server_config synod_cli_client synod_cli_apps synod_server_main synod_cli_tasks synod_cli_auth synod_cli_zk
  synod_cli_data synod_cli_cluster synod_cli_nodes synod_server_dataplane synod_cli_compose synod_cli_apply
  synod_cli_duties synod_cli_projects synod_cli_upgrade)
foreach(folder machine http coordinator zkdata mirror election zkclient master agent services executor names ingress)
  if(TARGET synod_${folder})
    target_link_libraries(synod_cli PUBLIC synod_${folder})
  endif()
endforeach()
synod_precompile(synod_cli)
synod_unite(synod_cli)

add_executable(synod main.cc)
target_link_libraries(synod PRIVATE synod_cli)
if(SYNOD_COLD)
  synod_link_optimized_first(synod)
endif()
if(NOT SYNOD_SANITIZE)  # whose reports name functions
  target_link_options(synod PRIVATE $<$<CONFIG:None>:-s>)
endif()
# Its size classes leave no holes between a million nodes of like size: 210 B each, not 250.
synod_jemalloc(synod)
set_target_properties(synod PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
synod_precompile(synod)

if(tests AND SYNOD_TESTS)
  synod_test(cli_test SOURCES ${tests} LINKS synod_cli synod_sim)
  add_dependencies(cli_test synod)
endif()
