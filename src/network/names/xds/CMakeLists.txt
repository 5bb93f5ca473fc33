synod_folder(names/xds LINKS synod_base synod_names_core)
