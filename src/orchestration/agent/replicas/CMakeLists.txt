synod_folder(agent/replicas LINKS synod_base synod_json synod_ports synod_http synod_agent_io synod_replication
  synod_replication_core)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent_replicas abilities.sh device_steps.sh file_steps.sh)
