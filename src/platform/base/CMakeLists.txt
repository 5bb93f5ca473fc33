synod_folder(base LINKS ${SYNOD_FMT})
