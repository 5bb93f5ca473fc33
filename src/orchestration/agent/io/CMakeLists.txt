synod_folder(agent/io LINKS synod_base synod_json synod_ports synod_http synod_mesos synod_containerizer
  synod_agent_os
  TEST_LINKS synod_agent synod_sim synod_executor synod_machine)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent_io commit_volume.sh host_directory.sh list_volumes.sh replicated_volume.sh
  volume_copies.sh)
