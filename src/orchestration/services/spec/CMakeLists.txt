synod_folder(services/spec LINKS synod_containerizer_images synod_base synod_services_core synod_translate synod_containerizer synod_mesos synod_access synod_json
  synod_names_core
  TEST_LINKS synod_services)
synod_link_re2(synod_services_spec)
target_sources(synod_services_spec PRIVATE failover/fields.cc)
target_sources(synod_services_spec PRIVATE storage/claims.cc storage/replicas.cc)
target_sources(synod_services_spec PRIVATE failover/restore_step.cc)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_services_spec failover/restore_step.sh)
target_sources(synod_services_spec PRIVATE scaling/autoscale.cc network/allow_from.cc)
