synod_folder(agent/adoption LINKS synod_access synod_base synod_json synod_ports synod_http synod_mesos synod_containerizer
  synod_agent_core synod_agent_model synod_agent_io synod_agent_disk)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent_adoption adopt_volume.sh)
