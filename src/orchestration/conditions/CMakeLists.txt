synod_folder(conditions LINKS synod_base synod_json)
