synod_folder(cli/etcd LINKS synod_base synod_ports synod_http synod_yaml synod_coordinator_config
  synod_cli_config)
