synod_folder(controllers/autoscale/core LINKS synod_base synod_services_core)
