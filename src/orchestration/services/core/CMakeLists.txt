synod_folder(services/core LINKS synod_base synod_json synod_resources synod_services_placement synod_volumes)
target_sources(synod_services_core PRIVATE containers/restarts.cc storage/bindings.cc storage/replicated.cc)
target_sources(synod_services_core PRIVATE eviction/drain.cc eviction/rule.cc failover/lost_nodes.cc failover/primary.cc
  images/digests.cc suspensions/rooms.cc suspensions/suspensions.cc scaling/rescaling.cc
  replacements/checks.cc storage/homes.cc storage/image_volumes.cc storage/replaced_volumes.cc storage/unknown_volumes.cc
  offers/offer_cycle.cc)
