find_package(OpenSSL REQUIRED)
synod_folder(etcdwire LINKS synod_keyspace synod_json synod_base OpenSSL::Crypto)
