# Folders that no benchmark spends time in are compiled without optimization (docs/decisions/platform.md): commands, and what runs
# once for an operator's request or waits for other programs.
set(SYNOD_COLD_TARGETS
  "cli|cli_.*" "server_.*" "controllers_.*" "operations|operations_.*" compose dockerapi jvm
  "containerizer|containerizer_.*" "agent_(fetcher|images|members|replicas|secrets)" replication
  "services_(apply|metronome)" master_zkbrowser coordinator_config ${SYNOD_UNOPTIMIZED})
list(JOIN SYNOD_COLD_TARGETS "|" SYNOD_COLD_TARGETS)
set(SYNOD_COLD_TARGETS "^synod_(${SYNOD_COLD_TARGETS})$")
# Folders that serve requests, but whose time goes into system calls or into other folders, are optimized lightly.
set(SYNOD_WARM_TARGETS
  "agent|agent_.*" executor "services_(explain|forecast|jobs|marathon|spec|view)" "master_(registry|views)" rights
  volumes names election coordinator coordinator_admin zkdata mirror yaml conditions "machine_(crypto|posix)")
list(JOIN SYNOD_WARM_TARGETS "|" SYNOD_WARM_TARGETS)
set(SYNOD_WARM_TARGETS "^synod_(${SYNOD_WARM_TARGETS})$")
set(SYNOD_COLD OFF)
if(CMAKE_CXX_FLAGS MATCHES "-O2")
  set(SYNOD_COLD ON)
endif()

# What each level adds to the preset's flags. A section for each function lets the linker drop those that nothing calls.
set(SYNOD_FLAGS_hot "")
set(SYNOD_FLAGS_warm -O1 -ffunction-sections -fno-inline-functions-called-once --param=max-inline-insns-single=10)
set(SYNOD_FLAGS_cold -O0 -ffunction-sections)
if(SYNOD_COLD)
  set(SYNOD_LEVELS hot warm cold)
elseif(SYNOD_SANITIZE)
  set(SYNOD_LEVELS hot cold)
else()
  set(SYNOD_LEVELS hot)
endif()

# Sanitizers leave the warm folders unoptimized too. They are little of the tests' time, and optimizing instrumented
# code more than doubles the time to compile it.
function(synod_level_of target result)
  set(${result} hot PARENT_SCOPE)
  if(warm IN_LIST SYNOD_LEVELS AND target MATCHES "${SYNOD_WARM_TARGETS}" AND NOT target MATCHES "${SYNOD_COLD_TARGETS}")
    set(${result} warm PARENT_SCOPE)
  elseif(cold IN_LIST SYNOD_LEVELS AND target MATCHES "${SYNOD_WARM_TARGETS}|${SYNOD_COLD_TARGETS}")
    set(${result} cold PARENT_SCOPE)
  endif()
endfunction()

# Of the copies of an inline function or template the linker keeps the first. That must be an optimized one.
function(synod_link_optimized_first program)
  get_property(optimized GLOBAL PROPERTY SYNOD_OPTIMIZED_TARGETS)
  set(warm ${optimized})
  list(FILTER warm INCLUDE REGEX "${SYNOD_WARM_TARGETS}")
  list(REMOVE_ITEM optimized ${warm})
  get_target_property(links ${program} LINK_LIBRARIES)
  set_target_properties(${program} PROPERTIES LINK_LIBRARIES "${optimized};${warm};${links}")
  target_link_options(${program} PRIVATE -Wl,--gc-sections)
endfunction()
