# Before project(). clang 19 is in Debian 12 and 13, and builds faster than gcc (decision 1280).
# CXX=g++, or a toolchain file, chooses another compiler.
if(NOT DEFINED ENV{CXX} AND NOT CMAKE_CXX_COMPILER AND NOT CMAKE_TOOLCHAIN_FILE)
  find_program(SYNOD_CLANG clang++-19)
  if(SYNOD_CLANG)
    set(CMAKE_CXX_COMPILER "${SYNOD_CLANG}")
  endif()
endif()
