synod_folder(replication/core LINKS synod_base)
