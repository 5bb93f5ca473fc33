find_package(Protobuf REQUIRED)
set(out "${CMAKE_CURRENT_BINARY_DIR}/generated")
file(MAKE_DIRECTORY "${out}")
set(made "${out}/network/names/ads/discovery.pb.cc" "${out}/network/names/ads/discovery.pb.h")
add_custom_command(OUTPUT ${made}
  COMMAND protobuf::protoc "--cpp_out=${out}" "-I${PROJECT_SOURCE_DIR}/src" network/names/ads/discovery.proto
  DEPENDS discovery.proto "${SYNOD_SYSTEM_STAMP}" COMMENT "protoc: the messages of xDS" VERBATIM)
add_library(synod_xds_messages STATIC ${made})
target_include_directories(synod_xds_messages SYSTEM PUBLIC "${out}")
target_link_libraries(synod_xds_messages PUBLIC protobuf::libprotobuf)
target_compile_options(synod_xds_messages PRIVATE -O1 -g0 -w -fno-exceptions)
set_target_properties(synod_xds_messages PROPERTIES CXX_STANDARD 17)  # as in cmake/messages

synod_folder(names/ads LINKS synod_base synod_names synod_names_core synod_names_xds synod_routing synod_names_calls synod_access
  synod_http synod_grpc synod_ports synod_xds_messages
  TEST_LINKS synod_machine)
