synod_folder(names/calls LINKS synod_base synod_access synod_http synod_json synod_ports)
