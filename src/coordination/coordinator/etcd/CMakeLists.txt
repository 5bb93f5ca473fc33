# Linked in: its shared library is libcrypt.so.1 on Debian and libcrypt.so.2 on RHEL 9.
find_library(SYNOD_CRYPT NAMES libcrypt.a REQUIRED)
synod_folder(coordinator/etcd
  LINKS synod_coordinator_quotas synod_coordinator_config synod_coordinator_messages synod_etcdwire synod_keyspace synod_znode synod_http synod_grpc
    synod_access synod_json synod_ports synod_base OpenSSL::Crypto "${SYNOD_CRYPT}"
  TEST_LINKS synod_coordinator synod_sim synod_zkclient nghttp2
  LONG_TESTS EtcdSimulation.* LargeRevision.*)
