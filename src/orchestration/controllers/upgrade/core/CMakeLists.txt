synod_folder(controllers/upgrade/core LINKS synod_base)
