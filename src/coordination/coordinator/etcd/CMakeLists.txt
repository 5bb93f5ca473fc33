synod_folder(coordinator/etcd
  LINKS synod_coordinator_config synod_coordinator_messages synod_etcdwire synod_keyspace synod_znode synod_http
    synod_access synod_json synod_ports synod_base OpenSSL::Crypto crypt
  TEST_LINKS synod_coordinator synod_sim synod_zkclient nghttp2
  LONG_TESTS EtcdSimulation.* LargeRevision.*)
