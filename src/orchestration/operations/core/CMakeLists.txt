synod_folder(operations/core LINKS synod_base)
