synod_folder(services/spec LINKS synod_base synod_services_core synod_translate synod_containerizer synod_mesos synod_json
  TEST_LINKS synod_services)
# Into the program, as C++ libraries are (decision 0180), with what newer releases of it need: parts of
# Abseil, which pkg-config names.
find_package(PkgConfig REQUIRED)
pkg_check_modules(SYNOD_RE2 REQUIRED re2)
foreach(name IN LISTS SYNOD_RE2_STATIC_LIBRARIES)
  find_library(SYNOD_RE2_${name} NAMES lib${name}.a ${name} REQUIRED)
  target_link_libraries(synod_services_spec PRIVATE "${SYNOD_RE2_${name}}")
endforeach()
