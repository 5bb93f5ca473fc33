# The Mesos messages, compiled once for all presets: src/orchestration/mesos/CMakeLists.txt builds this project in
# build/messages. Without our warnings, and at -O1, which costs half the build time of -O2 and nothing that
# can be measured at the other end.
#
# No preset's flags reach them, the sanitizers' neither, as they do not reach Debian's libprotobuf, whose
# inline code they share. That is sound: libstdc++ marks no unused room of containers as forbidden unless
# _GLIBCXX_SANITIZE_VECTOR asks for it, which nothing here does, and what the messages allocate comes from
# the sanitizers' malloc all the same.
cmake_minimum_required(VERSION 4.4)
project(synod_messages LANGUAGES CXX)
include(../compiler.cmake)
# As Debian's libprotobuf; the standard headers of C++23 take longer.
set(CMAKE_CXX_STANDARD 17)
include(../system_stamp.cmake)
include(../compiler_cache.cmake)
include(../messages.cmake)
find_package(Protobuf REQUIRED)

get_filename_component(root "${CMAKE_CURRENT_SOURCE_DIR}/../.." ABSOLUTE)
synod_generate_messages("${root}/src" "${CMAKE_CURRENT_BINARY_DIR}/generated"
  ${SYNOD_MESSAGES})
set(sources ${SYNOD_MESSAGES})
list(TRANSFORM sources PREPEND "${CMAKE_CURRENT_BINARY_DIR}/generated/orchestration/mesos/")
list(TRANSFORM sources APPEND ".pb.cc")
# One unit, because reading mesos.pb.h costs more than most of these files. Two static names are in each.
set(unit "")
foreach(proto IN LISTS SYNOD_MESSAGES)
  string(MAKE_C_IDENTIFIER "${proto}" id)
  foreach(name schemas file_default_instances)
    string(APPEND unit "#undef ${name}\n#define ${name} ${name}_${id}\n")
  endforeach()
  string(APPEND unit "#include \"orchestration/mesos/${proto}.pb.cc\"\n")
endforeach()
file(CONFIGURE OUTPUT all.cc CONTENT "${unit}")
set_source_files_properties(${sources} PROPERTIES HEADER_FILE_ONLY ON)
add_library(synod_messages STATIC "${CMAKE_CURRENT_BINARY_DIR}/all.cc" ${sources})
target_include_directories(synod_messages SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}/generated")
target_link_libraries(synod_messages PUBLIC protobuf::libprotobuf)
target_compile_options(synod_messages PRIVATE -O1 -g0 -fno-exceptions)
