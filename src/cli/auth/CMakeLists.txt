synod_folder(cli/auth LINKS synod_base synod_machine synod_machine_crypto synod_json synod_access synod_http synod_zkclient synod_election synod_rights
  synod_server_config synod_cli_client
  TEST_LINKS synod_cli synod_sim)
