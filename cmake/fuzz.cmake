# Preset libfuzzer: libFuzzer is clang's. Left alone, clang would take the standard library of Debian's older GCC.
set(CMAKE_CXX_COMPILER clang++-22)
execute_process(COMMAND sh -c "\${CXX:-g++} -print-libgcc-file-name" COMMAND_ERROR_IS_FATAL ANY
  OUTPUT_VARIABLE libgcc OUTPUT_STRIP_TRAILING_WHITESPACE)
cmake_path(GET libgcc PARENT_PATH gcc)
list(APPEND CMAKE_CXX_COMPILER "--gcc-install-dir=${gcc}")
