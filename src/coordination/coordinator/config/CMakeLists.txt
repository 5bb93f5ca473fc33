synod_folder(coordinator/config
  LINKS synod_coordinator_peer synod_znode synod_zkwire synod_paxos synod_ports synod_base
  TEST_LINKS synod_coordinator)
