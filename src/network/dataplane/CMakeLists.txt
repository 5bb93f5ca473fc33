synod_folder(dataplane LINKS synod_base synod_names synod_names_core synod_names_dns synod_names_calls synod_proxy
  synod_ports
  TEST_LINKS synod_machine)
