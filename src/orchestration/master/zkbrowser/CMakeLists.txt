synod_folder(master/zkbrowser LINKS synod_base synod_json synod_ports synod_http synod_zkclient synod_mesos
  TEST_LINKS synod_master synod_machine)
