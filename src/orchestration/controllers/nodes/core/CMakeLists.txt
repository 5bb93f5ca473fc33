synod_folder(controllers/nodes/core LINKS synod_base LONG_TESTS "*storm*")
