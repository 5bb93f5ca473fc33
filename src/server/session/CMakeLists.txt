synod_folder(server/session LINKS synod_base synod_json synod_ports synod_machine synod_access synod_http synod_zkclient
  synod_election synod_server_config
  TEST_LINKS synod_cli synod_sim)
