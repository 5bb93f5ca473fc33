synod_folder(cli/zk LINKS synod_base synod_json synod_znode synod_zkclient synod_server_config
  synod_cli_client)
