synod_folder(compose LINKS synod_base synod_json synod_yaml)
