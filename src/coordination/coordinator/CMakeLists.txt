# The server whole. Its parts are libraries of their own: they meet by coordinator/messages only.
find_package(OpenSSL REQUIRED)

add_subdirectory(messages)
add_subdirectory(quotas)
add_subdirectory(peer)
add_subdirectory(config)
add_subdirectory(journal)
add_subdirectory(engine)
add_subdirectory(edge)
add_subdirectory(zookeeper)
add_subdirectory(admin)
add_subdirectory(etcd)

synod_folder(coordinator
  LINKS synod_coordinator_admin synod_coordinator_etcd synod_coordinator_zookeeper synod_coordinator_edge
    synod_coordinator_engine synod_coordinator_journal
    synod_coordinator_config synod_coordinator_messages synod_ports synod_storage synod_base
  TEST_LINKS synod_sim synod_sim_coordination
  # Whole ensembles, many times over.
  LONG_TESTS LargeNodes.* Restart.* Releases.MembersChange* Releases.OneByOne* Repair.AnyDamage* NodeStop.*)
