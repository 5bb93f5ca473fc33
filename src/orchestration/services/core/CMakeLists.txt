synod_folder(services/core LINKS synod_base synod_resources)
