find_library(SYNOD_ARCHIVE NAMES libarchive.a REQUIRED)
find_library(SYNOD_ACL NAMES libacl.a REQUIRED)
synod_folder(cli/duties LINKS ${SYNOD_ARCHIVE} ${SYNOD_ACL} synod_base synod_json synod_ports synod_machine synod_http synod_server_config
  synod_server_session synod_server_duties synod_server_node synod_cli_client synod_cli_cluster synod_cli_data
  synod_cli_nodes synod_cli_zk synod_services_spec synod_cli_content
  TEST_LINKS synod_cli)
# The pax writer shares an object file with the table of all formats, which would need their libraries.
target_link_options(synod_cli_duties INTERFACE -Wl,--gc-sections)
