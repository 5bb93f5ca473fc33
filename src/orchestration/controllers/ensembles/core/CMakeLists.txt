synod_folder(controllers/ensembles/core LINKS synod_base)
