synod_folder(agent/core LINKS synod_base synod_resources)
