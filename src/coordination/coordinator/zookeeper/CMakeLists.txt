synod_folder(coordinator/zookeeper
  LINKS synod_coordinator_quotas synod_coordinator_edge synod_coordinator_config synod_coordinator_messages synod_access synod_znode synod_zkwire
    synod_ports synod_base OpenSSL::Crypto)
