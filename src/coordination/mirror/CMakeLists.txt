synod_folder(mirror LINKS synod_base synod_ports synod_zkdata synod_zkwire synod_znode
  TEST_LINKS synod_sim synod_machine)
