find_library(SYNOD_ZSTD zstd REQUIRED)
synod_folder(storage LINKS synod_base synod_ports ${SYNOD_ZSTD}
  TEST_LINKS synod_sim synod_machine
  LONG_TESTS LogCrash.PowerGoesAtEveryOperation LogFlip.*)
