synod_folder(names/core LINKS synod_base)
