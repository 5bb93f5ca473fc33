# After the folders. What is shipped loads with glibc 2.34 (docs/decisions/platform.md). Sanitizers intercept glibc's own functions.
if(TARGET synod AND NOT SYNOD_SANITIZE)
  add_library(synod_old_glibc OBJECT cmake/old_glibc.cc)
  set_target_properties(synod_old_glibc PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_link_libraries(synod_old_glibc PRIVATE synod_options)
  target_link_libraries(synod PRIVATE synod_old_glibc)
  target_link_libraries(libmesos PRIVATE synod_old_glibc)
endif()
