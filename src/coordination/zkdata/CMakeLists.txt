find_package(ZLIB REQUIRED)
# Into the program, as C++ libraries are (docs/decisions/platform.md).
find_library(SYNOD_SNAPPY NAMES libsnappy.a REQUIRED)
synod_folder(zkdata LINKS synod_zkwire synod_znode synod_base TEST_LINKS rapidcheck)
target_link_libraries(synod_zkdata PUBLIC ZLIB::ZLIB PRIVATE "${SYNOD_SNAPPY}")
