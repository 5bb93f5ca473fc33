# After project(). Every object and precompiled header includes a stamp, which is touched when a package has replaced
# the compiler or a system header. Ninja alone would miss that: it compares dates, and packages keep theirs.
set(SYNOD_SYSTEM_STAMP "${PROJECT_BINARY_DIR}/system_stamp.h")
set(SYNOD_PACKAGE_DATABASE /var/lib/dpkg/status CACHE FILEPATH "a file that every package upgrade rewrites")
execute_process(COMMAND_ERROR_IS_FATAL ANY
  COMMAND /usr/bin/python3 -B "${CMAKE_CURRENT_LIST_DIR}/../tools/system_stamp.py" "${SYNOD_SYSTEM_STAMP}"
    "${CMAKE_CXX_COMPILER}" ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
if(EXISTS "${SYNOD_PACKAGE_DATABASE}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${SYNOD_PACKAGE_DATABASE}")
endif()
# Relative to the build directory, where the compiler runs: the compiler cache serves other checkouts too.
add_compile_options("SHELL:-include system_stamp.h")
