# The release files. Sanitizer builds are not shipped.
if(NOT TARGET synod_old_glibc)
  return()
endif()
synod_test(old_glibc_test SOURCES old_glibc_test.cc LINKS synod_old_glibc)
synod_system_test(release_portable 60 "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/portable_test.py")
synod_system_test(release_contents 200 BUSY "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/contents_test.py")
synod_system_test(release_installed 2400 BUSY HUNT "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/installed.py"
  --synod $<TARGET_FILE:synod> --roots "${PROJECT_BINARY_DIR}/roots")
synod_system_test(release_from_clone 3600 TIMED HUNT "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/from_clone.py")
set_tests_properties(release_installed release_from_clone PROPERTIES SKIP_RETURN_CODE 77)
