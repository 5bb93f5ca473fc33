# The one folder that sees all of src. main.cc becomes the program; the rest is a library, so that
# its parts can be tested.
find_package(CLI11 REQUIRED)
# Into the program, as what few commands need should cost no start of an executor.
find_library(SYNOD_YAML NAMES libyaml.a REQUIRED)

file(GLOB sources CONFIGURE_DEPENDS "*.cc")
set(tests ${sources})
list(FILTER tests INCLUDE REGEX "_test\\.cc$")
list(FILTER sources EXCLUDE REGEX "(_test|/main)\\.cc$")

# The page: TypeScript and styles bundled by esbuild, embedded as one document.
find_program(SYNOD_ESBUILD esbuild REQUIRED)
file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS "${PROJECT_SOURCE_DIR}/ui/*")
set(page_cc "${CMAKE_CURRENT_BINARY_DIR}/page_generated.cc")
set(terminal_cc "${CMAKE_CURRENT_BINARY_DIR}/terminal_generated.cc")
function(synod_embed name html script out)
  set(bundle "${CMAKE_CURRENT_BINARY_DIR}/${name}")
  add_custom_command(OUTPUT "${out}"
    COMMAND ${SYNOD_ESBUILD} "${PROJECT_SOURCE_DIR}/ui/src/${script}" --bundle --minify --target=es2020
      --log-level=warning "--outfile=${bundle}.js"
    COMMAND /usr/bin/python3 "${PROJECT_SOURCE_DIR}/tools/embed_page.py" "${name}"
      "${PROJECT_SOURCE_DIR}/ui/src/${html}" "${bundle}.css" "${bundle}.js" "${out}"
    DEPENDS ${page_sources} "${PROJECT_SOURCE_DIR}/tools/embed_page.py"
    COMMENT "Bundling ${name}")
endfunction()
synod_embed(page page.html main.tsx "${page_cc}")
synod_embed(terminal_page terminal/terminal.html terminal/main.ts "${terminal_cc}")
set_source_files_properties("${page_cc}" "${terminal_cc}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# The commit, written anew when git's own record of HEAD changes.
set(build_info_cc "${CMAKE_CURRENT_BINARY_DIR}/build_info_generated.cc")
execute_process(COMMAND git rev-parse --path-format=absolute --git-path logs/HEAD
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}" OUTPUT_VARIABLE head_log OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
if(NOT EXISTS "${head_log}")
  set(head_log)
endif()
add_custom_command(OUTPUT "${build_info_cc}"
  COMMAND /usr/bin/python3 "${PROJECT_SOURCE_DIR}/tools/build_info.py" "${SYNOD_VERSION}" "${build_info_cc}"
  DEPENDS ${head_log} "${PROJECT_SOURCE_DIR}/tools/build_info.py"
  COMMENT "Noting the commit")
set_source_files_properties("${build_info_cc}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

add_library(synod_cli STATIC ${sources} "${page_cc}" "${terminal_cc}" "${build_info_cc}")
target_include_directories(synod_cli PUBLIC "${PROJECT_SOURCE_DIR}/src")
target_compile_definitions(synod_cli PUBLIC SYNOD_VERSION="${SYNOD_VERSION}")
target_link_libraries(synod_cli PUBLIC synod_options synod_base synod_ports CLI11::CLI11
  PRIVATE "${SYNOD_YAML}")
foreach(folder machine http coordinator zkdata mirror election zkclient master agent services executor names ingress)
  if(TARGET synod_${folder})
    target_link_libraries(synod_cli PUBLIC synod_${folder})
  endif()
endforeach()
synod_precompile(synod_cli)
synod_unite(synod_cli)

add_executable(synod main.cc)
target_link_libraries(synod PRIVATE synod_cli)
if(NOT SYNOD_SANITIZE)  # whose reports name functions
  target_link_options(synod PRIVATE $<$<CONFIG:None>:-s>)
endif()
# Its size classes leave no holes between a million nodes of like size: 210 B each, not 250.
synod_jemalloc(synod)
set_target_properties(synod PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
synod_precompile(synod)

if(tests AND SYNOD_TESTS)
  synod_test(cli_test SOURCES ${tests} LINKS synod_cli synod_sim)
  add_dependencies(cli_test synod)
endif()
