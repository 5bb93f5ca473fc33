synod_folder(master/protocol LINKS synod_base synod_json synod_http synod_mesos synod_translate synod_allocator
  synod_master_core synod_master_model
  TEST_LINKS synod_master synod_machine)
# For patterns in offer constraints, as services/spec has it.
find_package(PkgConfig REQUIRED)
pkg_check_modules(SYNOD_RE2 REQUIRED re2)
foreach(name IN LISTS SYNOD_RE2_STATIC_LIBRARIES)
  find_library(SYNOD_RE2_${name} NAMES lib${name}.a ${name} REQUIRED)
  target_link_libraries(synod_master_protocol PRIVATE "${SYNOD_RE2_${name}}")
endforeach()
