synod_folder(agent/runner LINKS synod_access synod_storage synod_base synod_ports synod_mesos synod_translate synod_containerizer
  synod_agent_core synod_agent_model synod_agent_os synod_agent_images synod_agent_fetcher synod_agent_secrets
  TEST_LINKS synod_agent synod_sim synod_executor synod_machine)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent_runner measure_directories.sh)
