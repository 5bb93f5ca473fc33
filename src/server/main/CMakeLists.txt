synod_folder(server/main LINKS synod_machine_posix synod_machine_crypto synod_agent_model synod_master_model
  synod_base synod_json synod_ports synod_machine synod_access synod_http synod_zkdata synod_coordinator_journal
  synod_coordinator_edge synod_coordinator_admin synod_coordinator synod_election synod_names_ads synod_names
  synod_ingress synod_mesos synod_resources synod_translate synod_containerizer synod_executor synod_master
  synod_agent synod_services synod_server_config synod_server_session synod_agent_io synod_rights
  synod_zkclient synod_server_dataplane synod_server_etcd synod_server_node synod_server_acme synod_etcdwire
  TEST_LINKS synod_cli synod_sim)

# The page: TypeScript and styles bundled by esbuild, embedded as one document.
set(ui "${PROJECT_SOURCE_DIR}/ui")
file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS "${ui}/src/*")
set(page_cc "${CMAKE_CURRENT_BINARY_DIR}/page_generated.cc")
set(terminal_cc "${CMAKE_CURRENT_BINARY_DIR}/terminal_generated.cc")
function(synod_embed name html script out)
  set(bundle "${CMAKE_CURRENT_BINARY_DIR}/${name}")
  add_custom_command(OUTPUT "${out}"
    COMMAND "${PROJECT_SOURCE_DIR}/tools/npm_install" "${ui}"
    COMMAND "${ui}/node_modules/.bin/esbuild" "${ui}/src/${script}" --bundle --minify --target=es2020
      --log-level=warning "--outfile=${bundle}.js"
    COMMAND "${Python3_EXECUTABLE}" "${PROJECT_SOURCE_DIR}/tools/embed_page.py" "${name}"
      "${ui}/src/${html}" "${bundle}.css" "${bundle}.js" "${out}"
    DEPENDS ${page_sources} "${ui}/tsconfig.json" "${ui}/package-lock.json" "${PROJECT_SOURCE_DIR}/tools/embed_page.py"
    COMMENT "Bundling ${name}")
endfunction()
synod_embed(page page.html main.tsx "${page_cc}")
synod_embed(terminal_page terminal/terminal.html terminal/main.ts "${terminal_cc}")
set_source_files_properties("${page_cc}" "${terminal_cc}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_sources(synod_server_main PRIVATE "${page_cc}" "${terminal_cc}")
