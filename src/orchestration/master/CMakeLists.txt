synod_folder(master LINKS synod_base synod_master_core synod_allocator synod_resources synod_translate
  synod_election synod_zkclient synod_zkwire synod_http synod_rights synod_access synod_mesos synod_json synod_ports
  TEST_LINKS synod_machine)
# For patterns in offer constraints, as services/wishes has it.
find_package(PkgConfig REQUIRED)
pkg_check_modules(SYNOD_RE2 REQUIRED re2)
foreach(name IN LISTS SYNOD_RE2_STATIC_LIBRARIES)
  find_library(SYNOD_RE2_${name} NAMES lib${name}.a ${name} REQUIRED)
  target_link_libraries(synod_master PRIVATE "${SYNOD_RE2_${name}}")
endforeach()
