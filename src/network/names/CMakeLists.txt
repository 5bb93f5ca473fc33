synod_folder(names LINKS synod_base synod_names_core synod_names_dns synod_names_calls synod_election synod_zkclient
  synod_zkwire synod_access synod_http synod_json synod_ports
  TEST_LINKS synod_machine)
