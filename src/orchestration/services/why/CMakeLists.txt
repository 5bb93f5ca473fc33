synod_folder(services/why LINKS synod_base synod_services_core synod_access synod_http synod_json synod_ports
  TEST_LINKS synod_services_marathon)
