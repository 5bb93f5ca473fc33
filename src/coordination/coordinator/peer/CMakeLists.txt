synod_folder(coordinator/peer
  LINKS synod_storage synod_paxos synod_ports synod_base
  TEST_LINKS synod_sim)
