synod_folder(master/core LINKS synod_base synod_allocator synod_resources)
