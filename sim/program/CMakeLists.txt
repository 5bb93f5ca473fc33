# build/sim/synod_sim, the program behind `./dev sim`.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
set(parts ${sources})
list(FILTER parts INCLUDE REGEX "_parts?\\.cc$")
list(FILTER sources EXCLUDE REGEX "_(parts?|test)\\.cc$")
# The real parts of a cluster, for tests that play with one of their own as well.
add_library(synod_sim_parts STATIC ${parts})
target_link_libraries(synod_sim_parts PUBLIC synod_sim_coordination synod_sim_resources
  synod_coordinator synod_master synod_agent synod_services synod_executor synod_election)
target_include_directories(synod_sim_parts PUBLIC "${PROJECT_SOURCE_DIR}/src" "${PROJECT_SOURCE_DIR}")
synod_precompile(synod_sim_parts)
synod_unite(synod_sim_parts)
add_executable(synod_sim_program ${sources})
set_target_properties(synod_sim_program PROPERTIES OUTPUT_NAME synod_sim
  RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/sim")
target_link_libraries(synod_sim_program PRIVATE synod_sim_parts synod_sim_auth synod_sim_ensembles
  synod_sim_placement synod_sim_operations)
synod_jemalloc(synod_sim_program)  # 8 % faster with it
synod_precompile(synod_sim_program)
synod_unite(synod_sim_program)

if(SYNOD_TESTS)
  synod_test(sim_program_test SOURCES app_status_test.cc deployment_test.cc lost_machine_test.cc
    slow_cluster_test.cc slow_ensemble_test.cc
    LINKS synod_sim_parts synod_sim_ensembles LONG "AppStatus.*" "Deployment.*" "LostMachine.*" "SlowCluster.*")
  if(NOT SYNOD_SANITIZE)
    synod_test(sim_forecast_test SOURCES forecast_test.cc LINKS synod_sim_parts synod_sim_placement LONG "Forecasts.*")
    synod_test(sim_leases_test SOURCES leases_test.cc LINKS synod_sim_parts synod_sim_ensembles LONG "Leases.*")
  endif()
  synod_test(sim_names_test SOURCES many_agents_test.cc LINKS synod_sim synod_names LONG "ManyAgents.*")
  # Without optimization or under a sanitizer a seed takes ten times as long.
  set(seeds 100)
  set(twice 8)
  set(aimed 10)
  if(SYNOD_SANITIZE OR NOT CMAKE_CXX_FLAGS MATCHES "-O2")
    set(seeds 20)
    set(twice 4)
    set(aimed 3)
  endif()
  # synod_sim_test(NAME ARGUMENTS...): one run of the program. BOTH: it has a process for each core.
  # HUNT: one that looks for what is rare, in `./dev test --all` only.
  function(synod_sim_test name)
    cmake_parse_arguments(arg "BOTH;HUNT" "" "" ${ARGN})
    set(when "")
    if(arg_HUNT)
      set(when CONFIGURATIONS all)
    endif()
    # SYNOD_DRAWN_FROM: the same fresh seeds for the same text, so that a second run hides nothing.
    list(JOIN arg_UNPARSED_ARGUMENTS " " arguments)
    add_test(NAME sim.${name} COMMAND sh -c
      "exec '$<TARGET_FILE:synod_sim_program>' ${arguments} \${SYNOD_DRAWN_FROM:+--drawn-from \"$SYNOD_DRAWN_FROM ${name}\"}"
      ${when})
    set_tests_properties(sim.${name} PROPERTIES TIMEOUT 900)
    if(arg_BOTH)
      set_tests_properties(sim.${name} PROPERTIES PROCESSORS 2)
    endif()
    synod_tests_of(sim/program LONG TARGET synod_sim_program TESTS sim.${name})
  endfunction()
  # Three in four are ensembles, one in four is a whole cluster.
  synod_sim_test(fresh_seeds BOTH --seeds ${seeds})
  synod_sim_test(same_seed_twice BOTH --twice --seeds ${twice})
  # The partial partitions that have names, too much to do, what a stall leaves behind, and slow machines.
  foreach(aim quorum_loss constrained_election chained overload stalls slow handoff orphans)
    synod_sim_test(${aim} BOTH --aim ${aim} --seeds ${aimed})
  endforeach()
  synod_sim_test(planted.election_timeout_fixed BOTH --planted --bug election_timeout_fixed)
  synod_sim_test(planted.early_commit_not_read BOTH --planted --bug early_commit_not_read)
  # Authentication, authorization and revocation.
  synod_sim_test(auth BOTH --kind auth --seeds ${aimed})
  # Managed ensembles.
  synod_sim_test(ensembles BOTH --kind ensembles --seeds ${aimed})
  # Drains, removals, volume operations and restarts of ensembles, several at once.
  synod_sim_test(operations BOTH --kind operations --seeds ${aimed})
  if(seeds EQUAL 100)
    foreach(bug lock_ignored suspension_lost_at_failover action_before_store deposed_leader_writes)
      synod_sim_test(planted.${bug} BOTH --planted --bug ${bug})
    endforeach()
    synod_sim_test(operations_hunt BOTH HUNT --kind operations --seeds 200)
  endif()
  # Where apps run, rebalancing, preemption, and predictions of a node's loss.
  synod_sim_test(placement BOTH --kind placement --seeds ${aimed})
  if(seeds EQUAL 100)
    foreach(bug eviction_ignores_minimum forecast_too_optimistic)
      synod_sim_test(planted.${bug} BOTH --planted --bug ${bug})
    endforeach()
  endif()
  # Seeds that lead to moments at which code was wrong, with the mistake. What a seed plays changes
  # with the code, so each mistake also has a test of its own; as seeds they cost nothing to keep.
  set(past_coordination
    749837686132    # a repair cut voted slots behind a gap in which an adoption had been lost
    353483688134    # a leader whose log had gone bad in its middle could not teach a lagging one
    997306979462    # one log rotten, the others in doubt: the bound of recovery was too short
    # a disk is lost while a change of members makes a voter of one never heard of
    698165694873 346655139267 201130905106
    1056776188674   # overload over links that carry half a megabyte a second: no fault of the turns
    559914603450    # a removed voter fetched a history, then heard of a newer one, and went on with the old
    641428199977    # a bit flipped in the page cache alone: the log was called damaged at every start
    805792450178    # what a follower had acknowledged was lost, and nothing came that it could say more to
    386367722       # a session ended while its write, held back by a cut link, was being put into the log
    461709267781)   # a restart of all forgot that a voter was readmitted; the next loss was the second
  set(past_resources
    347072731307    # the framework waited for ever for an answer to its ACCEPT
    465401036196    # its RECONCILE overtook its ACCEPT
    424827298356    # its KILL did
    642660581769 820148891788 341420428308 267100179135  # what a coup put back stayed
    630818400722 29909298607  # the power went when the last task's end was not on the disk yet
    583204825233    # reconciliation ran ahead of the updates
    606543509985    # a framework that came back heard late what it had missed
    737921834862 468632536551  # the updates of one task overtook each other
    517977367782    # an agent was missing on a page that was old
    715852722671    # a replaced master said of its successor's task that it was not known
    858003194803    # an agent that never heard its id was waited for, and its tasks unreachable for ever
    687086111688    # an app was said to be gone while its removal could not be stored, and came back
    5491392056      # a scheduler whose election had been refused for a while took no wish ever after
    738405503007    # the power went while the agent was away, and with it the sandboxes' names and the ends in them
    664815158543    # it went while an executor flushed those names
    36453343531)    # clocks did not agree, and servers no longer knew each other's words
  foreach(kind coordination resources)
    list(TRANSFORM past_${kind} PREPEND "--seed;" OUTPUT_VARIABLE past)
    synod_sim_test(past_seeds.${kind} --kind ${kind} ${past})
  endforeach()
  # A scheduler crashed; a member lost its zoo.cfg; one dialed its leader's former port.
  synod_sim_test(past_seeds.ensembles --kind ensembles --seed 164757597603 --seed 353658980060 --seed 231504873159
    --seed 30394616619  # an agent was killed in the turn that started a member
    --seed 735053808331)  # a member was removed in the turn after its connection was dropped; ASan sees it
  set(past_placement
    37                          # a drain stopped an instance, and then the replacement that had justified that
    616549760804                # a new leader took the agent of a task that had ended for its group's
    134630079764 917458846692   # a forecast ranked nodes by CPUs that another role had reserved
    816986036087                # agents were divided between two roles
    1010379115209               # a moved instance was preempted while the old one was stopping
    389502741545                # a preemptor took what was held for one of a higher priority
    524263136093                # capacity that was held for a lower priority counted against a higher one
    893277795265                # a higher priority took it
    237530981002                # after a failover an instance that had moved preempted another
    189117307451                # victims on two nodes
    1033181136907               # an app was paused after a failed move
    939992556603                # another instance was preempted during a move
    261205565796                # a move soon after a scale-down
    938759694114                # two preemptors swapped the rooms of their victims
    649010143298)               # a move made room for a pending instance
  list(TRANSFORM past_placement PREPEND "--seed;")
  synod_sim_test(past_seeds.placement --kind placement ${past_placement})
  # The lost node of an instance returned during its restore.
  synod_sim_test(past_seeds.operations --kind operations --seed 39418865724)
  # A read's answer grows while a write behind it is on its way. Each new leader sends 600 KB of log
  # over slow links.
  synod_sim_test(past_seeds.purges --kind coordination --aim purges --seed 919639068729 --seed 353730614616)
  # The leader's flush waited behind the syncs of a snapshot (two seeds). Four candidates outbid each other.
  synod_sim_test(past_seeds.slow --kind coordination --aim slow --seed 175937296402 --seed 589508809117
    --seed 110092916188)
  # The damaged log held who the server is.
  synod_sim_test(past_seeds.rot --kind coordination --aim rot --seed 389358559230 --seed 451931700634
    --seed 736690439863)
  if(seeds EQUAL 100)
    synod_sim_test(hunt BOTH HUNT --minutes "\${SYNOD_HUNT_MINUTES:-5}")
    synod_sim_test(auth_hunt BOTH HUNT --kind auth --seeds 20)
    synod_sim_test(ensembles_hunt BOTH HUNT --kind ensembles --seeds 60)
    synod_sim_test(placement_hunt BOTH HUNT --kind placement --seeds 100)
    foreach(bug revoked_token_stays_valid open_request_outlives_credential
        serves_before_rights_are_known restarts_without_gate
        member_answers_before_flush)
      synod_sim_test(planted.${bug} BOTH HUNT --planted --bug ${bug})
    endforeach()
    # Six that break the first promises are looked for every time. The rarest shows in about one
    # seed of 75: with a bound of a few hundred, chance alone would fail some commits.
    foreach(bug answer_before_flush count_leader_at_send mix_histories repeat_forwarded_write
        skip_master_epoch_check read_registry_before_epoch)
      synod_sim_test(planted.${bug} BOTH HUNT --planted --bug ${bug})
    endforeach()
    # Some of all of them, other ones for each commit.
    synod_sim_test(planted BOTH HUNT --planted --seconds 20)
  endif()
endif()
