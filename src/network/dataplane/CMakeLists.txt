synod_folder(dataplane LINKS synod_base synod_names synod_names_core synod_names_dns synod_names_calls synod_proxy
  synod_ports synod_zkclient
  TEST_LINKS synod_machine)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_dataplane overlay_routes.sh policy_chains.nft probe_result.sh release_links.sh tunnel.sh)
