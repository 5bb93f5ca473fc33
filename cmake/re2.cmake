# synod_link_re2(TARGET): RE2 goes into the program, as C++ libraries do (docs/decisions/platform.md), with the parts of Abseil that
# newer releases of it need.
function(synod_link_re2 target)
  find_package(PkgConfig REQUIRED)
  pkg_check_modules(SYNOD_RE2 REQUIRED re2)
  foreach(name IN LISTS SYNOD_RE2_STATIC_LIBRARIES)
    if(name MATCHES "^(re2|absl_.*)$")
      find_library(SYNOD_RE2_${name} NAMES lib${name}.a ${name} REQUIRED)
      target_link_libraries(${target} PRIVATE "${SYNOD_RE2_${name}}")
    else()
      # As libatomic, which is in a directory that only the compiler knows.
      target_link_libraries(${target} PRIVATE "-Wl,--push-state,--as-needed,-l${name},--pop-state")
    endif()
  endforeach()
endfunction()
