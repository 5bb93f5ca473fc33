synod_folder(controllers/duties/core LINKS synod_base)
