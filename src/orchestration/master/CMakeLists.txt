add_subdirectory(model)
add_subdirectory(protocol)
add_subdirectory(registry)
add_subdirectory(views)
add_subdirectory(zkbrowser)
add_subdirectory(api)

synod_folder(master LINKS synod_master_model synod_master_protocol synod_master_registry synod_master_views
  synod_master_zkbrowser synod_master_api synod_base synod_master_core synod_allocator synod_resources
  synod_translate synod_election synod_zkclient synod_zkwire synod_http synod_rights synod_access synod_mesos
  synod_json synod_ports
  TEST_LINKS synod_machine)
