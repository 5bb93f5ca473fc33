synod_folder(controllers/nodes/core LINKS synod_base synod_operations_core LONG_TESTS "*storm*")
