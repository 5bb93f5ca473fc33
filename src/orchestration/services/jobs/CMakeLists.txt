synod_folder(services/jobs LINKS synod_base)
