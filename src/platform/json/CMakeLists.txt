find_package(Boost 1.81 REQUIRED COMPONENTS json)
    synod_folder(json LINKS synod_base Boost::headers Boost::json TEST_LINKS rapidcheck)
