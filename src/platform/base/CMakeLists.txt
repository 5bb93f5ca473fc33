synod_folder(base LINKS ${SYNOD_FMT})
file(GLOB text_sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/text/*.cc")
target_sources(synod_base PRIVATE ${text_sources})
