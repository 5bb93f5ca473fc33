# The release files. Sanitizer builds are not shipped.
if(NOT TARGET synod_old_glibc)
  return()
endif()
synod_test(old_glibc_test SOURCES old_glibc_test.cc LINKS synod_old_glibc)
synod_system_test(release_portable 60 /usr/bin/python3 -B "${CMAKE_CURRENT_SOURCE_DIR}/portable_test.py")
