find_package(OpenSSL REQUIRED)
find_package(spdlog REQUIRED)
add_subdirectory(posix)
add_subdirectory(crypto)

synod_folder(machine LINKS synod_machine_posix synod_machine_crypto synod_base synod_ports Threads::Threads
  OpenSSL::SSL
  TEST_LINKS OpenSSL::Crypto)
# Compiled into log.cc, its one user; its target would bring fmt as a shared library.
target_include_directories(synod_machine SYSTEM PRIVATE
  $<TARGET_PROPERTY:spdlog::spdlog_header_only,INTERFACE_INCLUDE_DIRECTORIES>)
target_compile_definitions(synod_machine PRIVATE SPDLOG_FMT_EXTERNAL)
if(TARGET machine_test)
  # Where clone3 and epoll_pwait2 are not there: on Linux 5.10, and under Docker's default rules.
  add_test(NAME machine_test.old_kernel
    COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/test/real/old_kernel.py"
      $<TARGET_FILE:machine_test> "--gtest_filter=Lane.*:ProcessesTest.*")
  set_tests_properties(machine_test.old_kernel PROPERTIES TIMEOUT 300)
  synod_tests_of(src/platform/machine TARGET machine_test TESTS machine_test.old_kernel)
endif()
