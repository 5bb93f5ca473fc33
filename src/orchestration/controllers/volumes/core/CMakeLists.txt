synod_folder(controllers/volumes/core LINKS synod_base synod_operations_core)
