synod_folder(services/core LINKS synod_base synod_resources synod_services_placement)
target_sources(synod_services_core PRIVATE images/digests.cc)
