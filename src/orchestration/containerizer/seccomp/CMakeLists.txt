synod_folder(containerizer/seccomp LINKS synod_base synod_json
  TEST_LINKS synod_containerizer)
