# The generated headers are each preset's own; their code is compiled once for all presets, by a project
# of its own in build/messages (cmake/messages).
find_package(Protobuf REQUIRED)
include("${PROJECT_SOURCE_DIR}/cmake/messages.cmake")
set(out "${PROJECT_BINARY_DIR}/generated/mesos")
synod_generate_messages("${PROJECT_SOURCE_DIR}/src" "${out}" ${SYNOD_MESSAGES})
set(headers ${SYNOD_MESSAGES})
list(TRANSFORM headers PREPEND "${out}/orchestration/mesos/")
list(TRANSFORM headers APPEND ".pb.h")
add_custom_target(synod_mesos_headers DEPENDS ${headers})

set(inputs ${SYNOD_MESSAGES})
list(TRANSFORM inputs PREPEND "${CMAKE_CURRENT_SOURCE_DIR}/")
list(TRANSFORM inputs APPEND ".proto")
set(messages "${PROJECT_SOURCE_DIR}/build/messages")
file(MAKE_DIRECTORY "${messages}")
set(archive "${messages}/libsynod_messages.a")
# Two presets may be built at once.
add_custom_command(OUTPUT "${archive}"
  COMMAND flock "${messages}/lock" "${CMAKE_COMMAND}" -G Ninja -DCMAKE_BUILD_TYPE=None
    -S "${PROJECT_SOURCE_DIR}/cmake/messages" -B "${messages}"
  COMMAND flock "${messages}/lock" "${CMAKE_COMMAND}" --build "${messages}" --target synod_messages
  DEPENDS ${inputs} "${PROJECT_SOURCE_DIR}/cmake/messages/CMakeLists.txt"
    "${PROJECT_SOURCE_DIR}/cmake/messages.cmake" "${SYNOD_SYSTEM_STAMP}"
  COMMENT "The Mesos messages, once for all presets" VERBATIM)
add_custom_target(synod_build_messages DEPENDS "${archive}")
add_library(synod_mesos_messages STATIC IMPORTED GLOBAL)
add_dependencies(synod_mesos_messages synod_mesos_headers)
target_include_directories(synod_mesos_messages SYSTEM INTERFACE "${out}")
target_link_libraries(synod_mesos_messages INTERFACE protobuf::libprotobuf)
set_target_properties(synod_mesos_messages PROPERTIES IMPORTED_LOCATION "${archive}")

synod_folder(mesos LINKS synod_base synod_json synod_mesos_messages)
