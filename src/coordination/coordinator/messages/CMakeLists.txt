synod_folder(coordinator/messages
  LINKS synod_znode synod_storage synod_paxos synod_zkwire synod_ports synod_base
  TEST_LINKS synod_sim)
