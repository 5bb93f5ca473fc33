# After project(). libFuzzer needs clang, which then uses this GCC's standard library (cmake/fuzz.cmake).
if(NOT SYNOD_FUZZERS AND (NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16))
  message(FATAL_ERROR "Synod needs GCC 16, but ${PROJECT_BINARY_DIR} is set up for ${CMAKE_CXX_COMPILER_ID} "
    "${CMAKE_CXX_COMPILER_VERSION}. Delete that directory, and see docs/install.md for how to get GCC 16.")
endif()
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no modules, and the scan would preprocess every source a second time.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
