find_library(SYNOD_ARCHIVE NAMES libarchive.a REQUIRED)
find_library(SYNOD_ACL NAMES libacl.a REQUIRED)
synod_folder(cli/data LINKS ${SYNOD_ARCHIVE} ${SYNOD_ACL} synod_base synod_json synod_ports synod_machine synod_machine_crypto synod_machine_posix
  synod_access synod_http
  synod_znode synod_storage synod_zkclient synod_election synod_zkdata synod_mirror synod_coordinator_messages
  synod_coordinator_config synod_coordinator_journal synod_rights synod_containerizer synod_services_core synod_services_spec
  synod_coordinator_zookeeper synod_etcdwire synod_keyspace synod_server_config synod_cli_client synod_cli_cluster synod_cli_nodes synod_agent_io
  synod_cli_upgrade synod_cli_zk synod_controllers_volumes_core synod_server_node
  TEST_LINKS synod_cli synod_sim)
# The tar writers share an object file with the table of all formats, which would need their libraries.
target_link_options(synod_cli_data INTERFACE -Wl,--gc-sections)
