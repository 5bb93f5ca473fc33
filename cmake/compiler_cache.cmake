# After system_stamp.cmake. Huge pages save the compiler a twentieth of its time.
list(APPEND CMAKE_CXX_COMPILER_LAUNCHER GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
set(SYNOD_UNCACHED_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})

# What a checkout has compiled, checkouts in other folders need not compile again.
find_program(SYNOD_CCACHE ccache)
if(SYNOD_CCACHE)
  get_filename_component(root "${CMAKE_CURRENT_LIST_DIR}" DIRECTORY)
  # Precompiled headers need this much trust from ccache, and no more. In depend mode a miss does not
  # preprocess the source a second time. The locale changes no object, and differs between a terminal, sudo and CI.
  # The compiler is known by its version, since g++ may be a script that outlives an upgrade.
  list(APPEND CMAKE_CXX_COMPILER_LAUNCHER
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime,locale
    CCACHE_DEPEND=true CCACHE_PCH_EXTSUM=true
    CCACHE_COMPILERCHECK=string:${CMAKE_CXX_COMPILER_ID}-${CMAKE_CXX_COMPILER_VERSION}-${CMAKE_SYSTEM_PROCESSOR}
    "CCACHE_BASEDIR=${root}" CCACHE_ABSSTDERR=true ${SYNOD_CCACHE})
endif()
