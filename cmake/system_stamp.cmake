# After project(). The stamp is touched when a package has replaced the compiler or a system header. Ninja alone would
# miss that: it compares dates, and packages keep theirs.
set(SYNOD_SYSTEM_STAMP "${PROJECT_BINARY_DIR}/system.stamp")
set(SYNOD_PACKAGE_DATABASE /var/lib/dpkg/status CACHE FILEPATH "a file that every package upgrade rewrites")
execute_process(COMMAND_ERROR_IS_FATAL ANY
  COMMAND python3 -B "${CMAKE_CURRENT_LIST_DIR}/../tools/system_stamp.py" "${SYNOD_SYSTEM_STAMP}"
    "${CMAKE_CXX_COMPILER}" ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES})
if(EXISTS "${SYNOD_PACKAGE_DATABASE}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${SYNOD_PACKAGE_DATABASE}")
endif()
# Ninja repeats a command whose text has changed. The compiler cache does not see this part of it, and still serves
# each object whose headers are the same.
file(TIMESTAMP "${SYNOD_SYSTEM_STAMP}" touched "%s.%f")
set(CMAKE_CXX_COMPILER_LAUNCHER env SYNOD_SYSTEM_STAMP=${touched})
