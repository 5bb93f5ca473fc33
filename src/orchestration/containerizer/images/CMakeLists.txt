synod_folder(containerizer/images LINKS synod_base synod_json synod_mesos
  TEST_LINKS synod_containerizer)
