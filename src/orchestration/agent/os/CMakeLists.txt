synod_folder(agent/os LINKS synod_base synod_ports synod_containerizer)
