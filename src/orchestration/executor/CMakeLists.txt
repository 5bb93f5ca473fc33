if(NOT TARGET synod_mesosclient)
  add_subdirectory(../mesosclient ../mesosclient)
endif()
synod_folder(executor LINKS synod_mesosclient synod_mesos synod_http synod_json synod_ports synod_base TEST_LINKS synod_machine
  LONG_TESTS ForwarderTest.a_slow_reader_is_waited_for)
