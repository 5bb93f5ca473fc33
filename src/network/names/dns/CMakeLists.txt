synod_folder(names/dns LINKS synod_base synod_names_core)
