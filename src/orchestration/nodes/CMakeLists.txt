synod_folder(nodes LINKS synod_base LONG_TESTS "*storm*")
