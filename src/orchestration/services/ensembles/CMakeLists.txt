synod_folder(services/ensembles LINKS synod_base)
