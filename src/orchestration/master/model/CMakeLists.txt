synod_folder(master/model LINKS synod_base synod_ports synod_access synod_http synod_zkclient synod_mesos
  synod_allocator synod_rights synod_master_core)
