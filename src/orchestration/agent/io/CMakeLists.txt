synod_folder(agent/io LINKS synod_base synod_json synod_ports synod_http synod_mesos synod_containerizer
  synod_agent_os
  TEST_LINKS synod_agent synod_sim synod_executor synod_machine)
