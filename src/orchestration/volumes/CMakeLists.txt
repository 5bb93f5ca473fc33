synod_folder(volumes LINKS synod_base)
