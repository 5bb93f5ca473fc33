synod_folder(paxos LINKS synod_base
  # Thousands of runs of the whole protocol each.
  LONG_TESTS PaxosExplore* PaxosHandOver.takes_a_few_flushes PaxosLeases* PaxosRandom*)

# Exploration visits a million states: optimized wherever the program is.
if(SYNOD_TESTS AND CMAKE_CXX_FLAGS MATCHES "-O[12]")
  set_source_files_properties(explore_test.cc judge_test.cc lease_test.cc random_test.cc solo_test.cc
    world_test.cc
    PROPERTIES COMPILE_OPTIONS "-O2" SKIP_PRECOMPILE_HEADERS ON)
endif()
