# The .proto files of src/orchestration/mesos.
set(SYNOD_MESSAGES v1/statistics v1/mesos v1/scheduler v1/executor v1/agent v1/allocator v1/maintenance
  v1/quota v1/master internal registry)

# synod_generate_messages(SRC OUT PROTO...): OUT/orchestration/mesos/PROTO.pb.{h,cc} of SRC/orchestration/mesos/PROTO.proto.
function(synod_generate_messages src out)
  set(generated "")
  set(inputs "")
  foreach(proto IN LISTS ARGN)
    list(APPEND inputs "${src}/orchestration/mesos/${proto}.proto")
    list(APPEND generated "${out}/orchestration/mesos/${proto}.pb.cc" "${out}/orchestration/mesos/${proto}.pb.h")
  endforeach()
  file(MAKE_DIRECTORY "${out}")
  add_custom_command(OUTPUT ${generated}
    COMMAND protobuf::protoc "--cpp_out=${out}" "-I${src}" ${inputs}
    DEPENDS ${inputs} "${SYNOD_SYSTEM_STAMP}" COMMENT "protoc: the Mesos messages" VERBATIM)
endfunction()
