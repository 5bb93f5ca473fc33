synod_folder(election LINKS synod_base synod_json synod_ports synod_zkwire synod_zkclient
  TEST_LINKS synod_machine synod_coordinator synod_sim)
