find_package(CLI11 REQUIRED)
synod_folder(server/config LINKS synod_machine_crypto synod_base synod_ports synod_machine synod_access synod_zkclient
  synod_coordinator_config synod_coordinator_journal synod_names_core CLI11::CLI11
  TEST_LINKS synod_cli synod_sim)
target_sources(synod_server_config PRIVATE mesos/unsupported_flags.cc)
target_compile_definitions(synod_server_config PUBLIC SYNOD_VERSION="${SYNOD_VERSION}")

# The commit, written anew when git's own record of HEAD changes.
set(build_info_cc "${CMAKE_CURRENT_BINARY_DIR}/build_info_generated.cc")
execute_process(COMMAND git rev-parse --path-format=absolute --git-path logs/HEAD
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE head_log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT EXISTS "${head_log}")
  set(head_log)
endif()
add_custom_command(OUTPUT "${build_info_cc}"
  COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/build_info.py" "${SYNOD_VERSION}" "${build_info_cc}"
  DEPENDS ${head_log} "${PROJECT_SOURCE_DIR}/tools/build_info.py"
  COMMENT "Noting the commit")
set_source_files_properties("${build_info_cc}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_sources(synod_server_config PRIVATE "${build_info_cc}")
