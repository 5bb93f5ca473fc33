synod_folder(keyspace LINKS synod_base)
