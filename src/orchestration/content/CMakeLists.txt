synod_folder(content LINKS synod_base)
