synod_folder(cli/apps LINKS synod_base synod_json synod_http synod_names_core synod_services_core synod_server_config
  synod_cli_client synod_yaml synod_services synod_services_spec
  TEST_LINKS synod_cli synod_sim)
