add_subdirectory(model)
add_subdirectory(os)
add_subdirectory(images)
add_subdirectory(fetcher)
add_subdirectory(secrets)
add_subdirectory(io)
add_subdirectory(runner)
add_subdirectory(disk)
add_subdirectory(members)
add_subdirectory(replicas)

synod_folder(agent LINKS synod_containerizer_images synod_agent_model synod_agent_os synod_agent_images
  synod_agent_fetcher synod_agent_secrets synod_agent_io synod_agent_runner synod_agent_members synod_agent_core
  synod_resources synod_agent_replicas
  synod_translate synod_containerizer synod_election synod_http synod_access synod_mesos synod_mesosclient synod_json synod_storage
  synod_ports synod_base synod_agent_disk
  TEST_LINKS synod_sim synod_executor synod_machine)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent adopt_volume.sh)
