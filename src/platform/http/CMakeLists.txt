find_package(Boost 1.81 REQUIRED)
synod_folder(http LINKS synod_base synod_ports synod_access synod_json Boost::headers nghttp2 TEST_LINKS synod_machine
  LONG_TESTS KeptConnections.an_idle_one_*)
