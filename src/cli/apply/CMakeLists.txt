synod_folder(cli/apply LINKS synod_base synod_json synod_ports synod_machine synod_http synod_services synod_services_apply
  synod_server_config synod_cli_client synod_cli_apps
  TEST_LINKS synod_cli)
