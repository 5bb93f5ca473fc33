synod_folder(compose LINKS synod_base synod_json synod_yaml)
target_sources(synod_compose PRIVATE builds/dockerfile.cc builds/ignore_rules.cc
  deployed/added_volumes.cc deployed/containers.cc deployed/directories.cc
  deployed/identity.cc deployed/roles.cc portable/paths.cc portable/replication.cc)
