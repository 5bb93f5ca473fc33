# libmesos.so, which programs on a Java machine load. Its parts are compiled once more, as a shared
# library wants them: the program itself would be slower by such code.
synod_folder(jvm LINKS synod_mesosclient synod_base synod_ports synod_json synod_http synod_election synod_zkclient synod_zkwire
  synod_machine TEST_LINKS synod_mesos)
set_target_properties(synod_jvm PROPERTIES POSITION_INDEPENDENT_CODE ON DISABLE_PRECOMPILE_HEADERS ON)
# By the JDK's own header, where there is one, a test checks ours.
find_path(SYNOD_JNI_H jni.h PATHS /usr/lib/jvm/default-java/include NO_CMAKE_FIND_ROOT_PATH)
if(TARGET jvm_test AND SYNOD_JNI_H)
  target_include_directories(jvm_test SYSTEM PRIVATE "${SYNOD_JNI_H}" "${SYNOD_JNI_H}/linux")
endif()

if(NOT SYNOD_SANITIZE)  # whose libraries a Java machine does not have
  find_package(OpenSSL REQUIRED)
  find_package(Boost 1.81 REQUIRED COMPONENTS json)
  find_package(spdlog REQUIRED)

  add_library(libmesos SHARED "${PROJECT_SOURCE_DIR}/cmake/fmt.cc")
  set_target_properties(libmesos PROPERTIES PREFIX "" OUTPUT_NAME libmesos
    LIBRARY_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}" LINK_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/exports.map")

  # What a folder has, or the files of it that are named.
  function(synod_shared_part folder)
    set(directory "${PROJECT_SOURCE_DIR}/src/${folder}")
    set(sources ${ARGN})
    list(TRANSFORM sources PREPEND "${directory}/")
    if(NOT sources)
      file(GLOB sources CONFIGURE_DEPENDS "${directory}/*.cc")
      list(FILTER sources EXCLUDE REGEX "_test\\.cc$")
    endif()
    get_filename_component(name "${folder}" NAME)
    set(part synod_shared_${name})
    add_library(${part} OBJECT ${sources})
    set_target_properties(${part} PROPERTIES POSITION_INDEPENDENT_CODE ON)
    target_compile_options(${part} PRIVATE -ffunction-sections -fdata-sections)
    target_link_libraries(${part} PRIVATE synod_options Threads::Threads)
    target_include_directories(${part} PRIVATE "${PROJECT_SOURCE_DIR}/src")
    target_include_directories(${part} SYSTEM PRIVATE
      $<TARGET_PROPERTY:fmt::fmt,INTERFACE_INCLUDE_DIRECTORIES>
      $<TARGET_PROPERTY:spdlog::spdlog_header_only,INTERFACE_INCLUDE_DIRECTORIES>
      $<TARGET_PROPERTY:Boost::headers,INTERFACE_INCLUDE_DIRECTORIES>)
    target_compile_definitions(${part} PRIVATE SPDLOG_FMT_EXTERNAL
      $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
    target_compile_options(${part} PRIVATE -O0)
    synod_unite(${part})
    target_sources(libmesos PRIVATE $<TARGET_OBJECTS:${part}>)
  endfunction()

  synod_shared_part(platform/base)
  synod_shared_part(platform/base/text)
  synod_shared_part(platform/ports)
  synod_shared_part(platform/json parse.cc utf8.cc value.cc writer.cc)
  synod_shared_part(orchestration/mesos recordio.cc splice.cc)
  synod_shared_part(orchestration/mesosclient)
  synod_shared_part(coordination/zkwire)
  synod_shared_part(coordination/zkclient)
  synod_shared_part(coordination/election address.cc detector.cc names.cc)
  synod_shared_part(platform/http client.cc framing.cc message.cc reader.cc wire.cc)
  synod_shared_part(platform/machine posix/descriptor.cc crypto/java_key_store.cc crypto/key_store.cc lane.cc log.cc
    network.cc resolver.cc posix/socket_address.cc step_watch.cc stream.cc crypto/subject.cc tls.cc
    crypto/certificate_facts.cc crypto/open_connections.cc crypto/revocations.cc crypto/tls_folder.cc transport.cc
    user_behind.cc watch.cc)
  target_sources(libmesos PRIVATE $<TARGET_OBJECTS:synod_jvm>)

  target_link_libraries(libmesos PRIVATE synod_options Threads::Threads OpenSSL::SSL Boost::json)
  target_include_directories(libmesos SYSTEM PRIVATE $<TARGET_PROPERTY:fmt::fmt,INTERFACE_INCLUDE_DIRECTORIES>)
  target_compile_definitions(libmesos PRIVATE $<TARGET_PROPERTY:fmt::fmt,INTERFACE_COMPILE_DEFINITIONS>)
  # Java unloads a library with the classes that use it, but the drivers' threads run on.
  target_link_options(libmesos PRIVATE "-Wl,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map"
    -Wl,--gc-sections -Wl,-z,defs -Wl,-z,nodelete $<$<CONFIG:None>:-s>)
endif()
