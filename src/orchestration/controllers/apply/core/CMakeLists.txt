synod_folder(controllers/apply/core LINKS synod_base)
