# synod_folder(NAME LINKS a b): one folder of src as one static library `synod_NAME`
# (slashes become underscores) whose link list repeats the arrows of docs/internals/design.md, and, where the
# folder has *_test.cc, one test program `NAME_test`.
#
# NAME   the folder's path below src without platform/, coordination/, network/ or orchestration/,
#        such as `paxos`, `master/core` or `cli/zk`.
# LINKS  what it may include: synod_base, other folders, third-party targets.
# TEST_LINKS  what only its tests need.
# LONG_TESTS  as LONG of synod_test.
function(synod_folder name)
  cmake_parse_arguments(arg "" "" "LINKS;TEST_LINKS;LONG_TESTS" ${ARGN})
  string(REPLACE "/" "_" id "${name}")
  set(directory "${CMAKE_CURRENT_SOURCE_DIR}")
  file(GLOB sources CONFIGURE_DEPENDS "${directory}/*.cc")
  set(tests ${sources})
  list(FILTER tests INCLUDE REGEX "_test\\.cc$")
  list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
  if(sources)
    add_library(synod_${id} STATIC ${sources})
    target_link_libraries(synod_${id} PUBLIC ${arg_LINKS} synod_options)
    target_include_directories(synod_${id} PUBLIC "${PROJECT_SOURCE_DIR}/src")
    if(name IN_LIST SYNOD_OPTIMIZED)
      target_compile_options(synod_${id} PRIVATE -O2)  # which precompiled headers are not
    else()
      synod_precompile(synod_${id})
    endif()
    if(NOT "synod_${id}" MATCHES "${SYNOD_COLD_TARGETS}")
      set_property(GLOBAL APPEND PROPERTY SYNOD_OPTIMIZED_TARGETS synod_${id})
    endif()
    synod_unite(synod_${id})
  else()
    add_library(synod_${id} INTERFACE)
    target_link_libraries(synod_${id} INTERFACE ${arg_LINKS} synod_options)
    target_include_directories(synod_${id} INTERFACE "${PROJECT_SOURCE_DIR}/src")
  endif()
  if(tests AND SYNOD_TESTS)
    synod_test(${id}_test SOURCES ${tests} LINKS synod_${id} ${arg_TEST_LINKS}
      LONG ${arg_LONG_TESTS})
  endif()
endfunction()

# synod_test(NAME SOURCES ... LINKS ... [LONG PATTERN...] [FOLDER f] [TIMEOUT s] [ALONE]): one GoogleTest
# program, and one test of ctest.
#
# LONG     tests that take more than a second or two in the quick build, as --gtest_filter takes them: a
#          test NAME.long of their own, which `./dev test FOLDER` leaves out.
# FOLDER   whose test it is, if not this folder's.
# ALONE    its files may not be compiled as one.
function(synod_test name)
  cmake_parse_arguments(arg "ALONE" "TIMEOUT;FOLDER" "SOURCES;LINKS;LONG" ${ARGN})
  if(NOT arg_TIMEOUT)
    set(arg_TIMEOUT 300)
  endif()
  if(SYNOD_SANITIZE)
    math(EXPR arg_TIMEOUT "${arg_TIMEOUT} * 4")
  endif()
  file(RELATIVE_PATH here "${PROJECT_SOURCE_DIR}" "${CMAKE_CURRENT_SOURCE_DIR}")
  if(NOT arg_FOLDER)
    set(arg_FOLDER "${here}")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_LINKS} synod_script synod_options synod_test_main)
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}")
  # Below the root, where every test program runs (test_main.cc): the compiler cache knows the same
  # file in another checkout.
  target_compile_definitions(${name} PRIVATE SYNOD_SOURCE_DIR="${here}")
  # Tests are compiled once and run for seconds: not optimizing them halves the build.
  target_compile_options(${name} PRIVATE -O0)
  synod_use_precompiled_header(${name} test)
  if(NOT arg_ALONE)
    synod_unite(${name})
  endif()
  if(arg_LONG)
    list(JOIN arg_LONG ":" long)
    add_test(NAME ${name} COMMAND ${name} "--gtest_filter=-${long}")
    add_test(NAME ${name}.long COMMAND ${name} "--gtest_filter=${long}")
    # So that a test which changes its name stays one of them.
    set_tests_properties(${name}.long PROPERTIES
      FAIL_REGULAR_EXPRESSION " 0 tests from 0 test suites ran")
    synod_tests_of(${arg_FOLDER} TARGET ${name} LONG TESTS ${name}.long)
  else()
    add_test(NAME ${name} COMMAND ${name})
  endif()
  synod_tests_of(${arg_FOLDER} TARGET ${name} TESTS ${name})
  set_property(TEST ${name} PROPERTY TIMEOUT ${arg_TIMEOUT})
endfunction()

# synod_tests_of(FOLDER TESTS t... [TARGET program] [LONG]): what `./dev test FOLDER` runs, and what it
# builds for that; LONG ones run in the whole only. tests.txt in the build folder tells it.
function(synod_tests_of folder)
  cmake_parse_arguments(arg "LONG" "TARGET" "TESTS" ${ARGN})
  string(REGEX REPLACE "^src/" "" folder "${folder}")
  set(length quick)
  if(arg_LONG)
    set(length long)
  endif()
  foreach(test IN LISTS arg_TESTS)
    set_property(TEST ${test} APPEND PROPERTY LABELS ${folder} ${length})
    set_property(TEST ${test} PROPERTY PROCESSORS 2)  # a whole core: ./dev gives ctest two slots for each
    set_property(GLOBAL APPEND_STRING PROPERTY SYNOD_TESTS_TXT
      "${folder} ${length} ${test} ${arg_TARGET}\n")
  endforeach()
endfunction()

# Files of one folder share most of their headers: compiled SYNOD_UNITY at a time, a clean build
# takes half as long. Names in unnamed namespaces must therefore be unique in their folder. Developers
# build each file alone (preset dev), which also shows a missing include.
function(synod_unite target)
  if(SYNOD_UNITY)
    # When the folder has said all about its files.
    cmake_language(EVAL CODE "cmake_language(DEFER CALL synod_write_unities [[${target}]])")
  endif()
endfunction()

# CMake's own unity files name their sources by absolute paths, so that the compiler cache would take
# those of each checkout for others.
function(synod_write_unities target)
  get_target_property(sources ${target} SOURCES)
  set(alone "")
  set(united "")
  foreach(source IN LISTS sources)
    get_source_file_property(options "${source}" COMPILE_OPTIONS)
    get_source_file_property(generated "${source}" GENERATED)
    if(source MATCHES "\\.cc$" AND NOT options AND NOT generated)
      list(APPEND united "${source}")
    else()
      list(APPEND alone "${source}")
    endif()
  endforeach()
  set(directory "${CMAKE_CURRENT_BINARY_DIR}/${target}_unities")
  set(number 0)
  while(united)
    list(SUBLIST united 0 ${SYNOD_UNITY} batch)
    list(REMOVE_ITEM united ${batch})
    set(text "")
    foreach(source IN LISTS batch)
      get_filename_component(source "${source}" ABSOLUTE)
      file(RELATIVE_PATH source "${directory}" "${source}")
      string(APPEND text "#include \"${source}\"\n")
    endforeach()
    set(unity "${directory}/${number}.cc")
    file(CONFIGURE OUTPUT "${unity}" CONTENT "${text}" @ONLY)
    list(APPEND alone "${unity}")
    math(EXPR number "${number} + 1")
  endwhile()
  set_target_properties(${target} PROPERTIES SOURCES "${alone}")
endfunction()

# The program allocates by jemalloc; sanitizers bring a malloc of their own.
function(synod_jemalloc target)
  if(NOT SYNOD_SANITIZE)
    find_library(SYNOD_JEMALLOC NAMES jemalloc_pic REQUIRED)
    target_link_libraries(${target} PRIVATE "${SYNOD_JEMALLOC}" m)
  endif()
endfunction()
