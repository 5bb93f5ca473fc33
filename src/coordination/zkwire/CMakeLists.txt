synod_folder(zkwire LINKS synod_base)
