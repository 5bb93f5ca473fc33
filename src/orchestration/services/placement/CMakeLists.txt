synod_folder(services/placement LINKS synod_base synod_resources)
