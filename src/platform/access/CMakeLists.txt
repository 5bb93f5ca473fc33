find_package(OpenSSL REQUIRED)
synod_folder(access LINKS synod_base synod_ports synod_json OpenSSL::Crypto)
