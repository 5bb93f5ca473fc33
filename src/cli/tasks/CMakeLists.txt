synod_folder(cli/tasks LINKS synod_base synod_ports synod_machine synod_mesos synod_services_core synod_server_config
  synod_cli_client)
