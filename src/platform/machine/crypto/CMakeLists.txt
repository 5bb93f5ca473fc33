synod_folder(machine/crypto LINKS synod_base synod_ports synod_machine_posix OpenSSL::SSL
  TEST_LINKS synod_machine OpenSSL::Crypto)
