synod_folder(machine/posix LINKS synod_base synod_ports Threads::Threads
  TEST_LINKS synod_machine OpenSSL::Crypto)
