# What crosses folders. The script runner is linked into every test program (cmake/synod.cmake).
synod_test(script_test SOURCES script/script_test.cc LINKS synod_base FOLDER test/script)

# The linter itself: trees that break each rule must fail.
add_test(NAME lint_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/tools/lint_test.py")
# Both READMEs, and the links of all documents.
add_test(NAME documents_test COMMAND "${SYNOD_TEST_PYTHON}" -B
  "${PROJECT_SOURCE_DIR}/tools/documents_test.py")
add_test(NAME tidy_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/tools/tidy_test.py")
add_test(NAME build_rules_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/tools/build_rules_test.py")
add_test(NAME check_versions_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/tools/check_versions_test.py")
synod_tests_of(tools TESTS check_versions_test lint_test tidy_test documents_test build_rules_test)
add_test(NAME checks_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${PROJECT_SOURCE_DIR}/tools/checks/checks_test.py")
synod_tests_of(tools/checks TESTS checks_test)
set_tests_properties(tidy_test PROPERTIES SKIP_RETURN_CODE 77)

# The judge of what clients of real servers were told.
add_test(NAME history_test COMMAND "${SYNOD_TEST_PYTHON}" -B
  "${CMAKE_CURRENT_SOURCE_DIR}/system/history_test.py")
# And the ports that tests which run side by side are given.
add_test(NAME ports_of_tests COMMAND "${SYNOD_TEST_PYTHON}" -B
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ports_test.py")
add_test(NAME purge_test COMMAND "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/system/purge_test.py")
synod_tests_of(test/system TESTS history_test ports_of_tests purge_test)
add_test(NAME replicated_steps COMMAND "${SYNOD_TEST_PYTHON}" -B "${CMAKE_CURRENT_SOURCE_DIR}/system/replicated_steps.py")
synod_tests_of(src/orchestration/agent/replicas TESTS replicated_steps)

add_test(NAME docker_differences_test COMMAND "${SYNOD_TEST_PYTHON}" -B -m sequences.differences_test
  WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/interop/docker")
set_tests_properties(docker_differences_test PROPERTIES ENVIRONMENT "PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/system")
synod_tests_of(interop/docker/sequences TESTS docker_differences_test)

# What of the page needs no browser.
add_test(NAME ui_test COMMAND sh -c "../tools/npm_install . && node_modules/.bin/esbuild src/all_test.ts --bundle \
--platform=node --log-level=warning '--outfile=${CMAKE_CURRENT_BINARY_DIR}/ui_test.js' && \
exec node '${CMAKE_CURRENT_BINARY_DIR}/ui_test.js'" WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}/ui")
synod_tests_of(ui TESTS ui_test)

# One agent as a real process.
if(TARGET synod AND TARGET synod_agent AND TARGET synod_http AND TARGET synod_machine)
  synod_test(agent_process_test SOURCES agent/agent_process_test.cc agent/agent_load_test.cc
    agent/task_checks_test.cc agent/test_master.cc
    LINKS synod_machine synod_http synod_mesos synod_ports synod_base FOLDER test/agent)
  target_compile_definitions(agent_process_test PRIVATE SYNOD_BINARY_DIR="${PROJECT_BINARY_DIR}")
  add_dependencies(agent_process_test synod)
endif()

# Who may do what at each server.
if(TARGET synod_agent AND TARGET synod_master AND TARGET synod_services AND TARGET synod_coordinator)
  synod_test(access_routes_test SOURCES access/routes_test.cc
    LINKS synod_agent synod_master synod_services synod_coordinator synod_machine synod_server_node FOLDER test/access)
endif()

# For the thread sanitizer.
if(TARGET synod_coordinator AND TARGET synod_zkclient AND TARGET synod_machine)
  synod_test(coordinator_threads_test SOURCES threads/coordinator_threads_test.cc
    LINKS synod_coordinator synod_zkclient synod_http synod_json synod_machine FOLDER test/threads)
endif()

# What users may send, and the page that tells it.
if(TARGET synod_cli)
  synod_test(limits_test SOURCES limits/limits_test.cc LINKS synod_cli FOLDER test/limits)
  synod_test(ignored_input_test SOURCES ignored/ignored_input_test.cc LINKS synod_cli FOLDER test/ignored)
endif()

# synod_system_test(NAME TIMEOUT [TIMED] [HUNT] [BUSY] COMMAND...): whole clusters of real processes, each with its
# own folder and ports. Those that demand something of time have the machine for themselves, so that what
# they say means something; the others run side by side. HUNT: in `./dev test --all` only.
# Most of them wait, so two share a core; a BUSY one takes a whole core.
set(system "${SYNOD_TEST_PYTHON}" -B)
# A plain `./dev test` runs these, one for each capability. The others have the label `rest`: `./dev test --rest`.
set(first_step
  system_first_minutes system_manual_examples system_reference system_route_access
  system_chaos system_members system_zookeeper_ways interop_kazoo interop_c interop_back-to-back
  system_etcd_api system_managed_ensembles system_cluster_backup
  system_marathon system_marathon_pods system_job_limits system_canary system_desired_state system_quotas
  system_scheduler_failover system_grace_periods system_operator_calls
  system_image_layers system_compose_daily system_volume_commands system_mapped_ports
  system_names system_dataplane system_ingress
  system_rights system_secure_up system_task_confinement system_joining system_console_kinds)
function(synod_system_test name timeout)
  cmake_parse_arguments(arg "TIMED;HUNT;BUSY" "" "" ${ARGN})
  set(when "")
  if(arg_HUNT)
    set(when CONFIGURATIONS all)
  endif()
  add_test(NAME ${name} COMMAND ${arg_UNPARSED_ARGUMENTS} ${when})
  set_tests_properties(${name} PROPERTIES RUN_SERIAL ${arg_TIMED} TIMEOUT ${timeout} LABELS system
    ENVIRONMENT "SYNOD=$<TARGET_FILE:synod>")
  if(NOT name IN_LIST first_step)
    set_property(TEST ${name} APPEND PROPERTY LABELS rest)
  endif()
  set(folder test/system)
  if(name MATCHES "^interop")
    set(folder interop)
  endif()
  synod_tests_of(${folder} LONG TESTS ${name})
  if(NOT arg_BUSY)
    set_property(TEST ${name} PROPERTY PROCESSORS 1)
  endif()
endfunction()
set(chaos "${CMAKE_CURRENT_SOURCE_DIR}/system/chaos.py")
# For LD_PRELOAD; apart from the sanitizers, since it runs before them.
add_library(flaky MODULE system/flaky.cc)
target_compile_options(flaky PRIVATE -Wall -Wextra -Wconversion -Wshadow -Werror)
synod_system_test(system_first_minutes 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/first_minutes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_manual_examples 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/manual_examples.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_manual_examples PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_howto_pages 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/howto_pages.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_howto_pages PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_cluster_health 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/cluster_health.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_app_status 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/app_status.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_placement 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/placement.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_priorities 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/priorities.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_node_loss 600 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/node_loss.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_node_shutdown 600 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/node_shutdown.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_app_commands 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/app_commands.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_right_target 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/right_target.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_escaped_output 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/escaped_output.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_completion 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/completion.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_marathon_details 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/marathon_details.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_marathon_definitions 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/marathon_definitions.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_cut_off_tasks 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/cut_off_tasks.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_scheduler_failover 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/scheduler_failover.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_schemas 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/schemas.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_reference 60 ${system}
  "${PROJECT_SOURCE_DIR}/tools/reference/generate_test.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_images 360 BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/images.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_log_order 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/log_order.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_image_layers 360 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/image_layers.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_images system_image_layers PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_sandboxes 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/sandboxes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_reservations 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/reservations.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_groups 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/groups.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_operations 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/operations.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_marathon_pods 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/marathon_pods.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_group_networks 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/group_networks.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_group_networks PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_operator_calls 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/operator_calls.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_agent_acls 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/agent_acls.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_agent_acls PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_terminals 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/terminals.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_executor_sockets 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/executor_sockets.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_revocable 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/revocable.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_maintenance 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/maintenance.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_residents 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/residents.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_output 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/output.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_shells 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/shells.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_command_line 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/command_line.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_console 600 BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/console/console.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_console PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_console_kinds 600 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/console/kinds.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_console_edits 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/console/edits.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_console_kinds system_console_edits PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_firefox 600 BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/console/firefox.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_firefox PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_hostile_peers 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/hostile.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_disks 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/disks.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_changes 180 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/changes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_marathon 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/marathon.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_kept_data 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/kept_data.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_kept_data PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_unnoticed 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/unnoticed.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_names 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_names_inside 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names_inside.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_names_inside PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_names_calls 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names_calls.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_names_used 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names_used.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_names_registered 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names_registered.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress_differential 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress_differential.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress_protocols 240 BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress_protocols.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress_network 240 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress_network.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_ingress_network PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_dataplane 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/dataplane.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_dataplane PROPERTIES SKIP_RETURN_CODE 77)
include(system/relay.cmake)
include(system/kept_connections.cmake)
synod_system_test(system_mapped_ports 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/mapped_ports.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_mapped_ports PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_overlay_addresses 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/overlay_addresses.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_overlay_addresses PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_lost_connections 240 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/lost_connections.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_lost_connections PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_dataplane_machines 240 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/dataplane_machines.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_dataplane_machines PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_etcd_api 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/etcd_api.py" --synod $<TARGET_FILE:synod>)
include(system/budgets.cmake)
synod_system_test(system_managed_ensembles 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/managed_ensembles.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_managed_ensembles_slow 400 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/managed_ensembles.py" --synod $<TARGET_FILE:synod>
  --slow --only a_hanging_member_is_killed,a_gone_machine_is_replaced_at_once)
synod_system_test(system_ensemble_recovery 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ensemble_recovery.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_compose 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/compose.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_compose_machines 400 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/compose_machines.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_compose_daily 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/compose_daily.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_compose_images 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/compose_images.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_compose_living 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/compose_living.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_compose_living system_compose system_compose_machines system_compose_daily system_compose_images
  PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_task_setup 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/task_setup.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_certificates 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/certificates.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_certificates PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_remote_operator 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/remote_operator.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_remote_operator PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_cluster_backup 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/cluster_backup.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_cluster_backup PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_volume_commands 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/volume_commands.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_volume_commands PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_volume_safety 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/volume_safety.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_volume_owners 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/volume_owners.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_volume_owners PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_debian_kernel 2400 TIMED HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/debian_kernel.py"
  --synod $<TARGET_FILE:synod> --cache "${PROJECT_BINARY_DIR}/kernels")
set_tests_properties(system_debian_kernel PROPERTIES SKIP_RETURN_CODE 77)
foreach(name evictions odd_images preemption_privacy
    user_namespaces app_images image_downloads mistakes restore_during_removal)
  synod_system_test(system_${name} 600 ${system}
    "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py" --synod $<TARGET_FILE:synod>)
  set_tests_properties(system_${name} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
synod_system_test(system_operations_together 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/operations_together.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_operations_resumed 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/operations_resumed.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_suspended_room 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/suspended_room.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_suspended_room PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_team_tokens 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/team_tokens.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_cluster_backup_joined 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/cluster_backup.py" --synod $<TARGET_FILE:synod> --joined)
set_tests_properties(system_cluster_backup_joined PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_certificates_rotation 300 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/certificates.py" --synod $<TARGET_FILE:synod> --rotation)
set_tests_properties(system_certificates_rotation PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_etcd_commands 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/etcd_commands.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_etcd_runbooks 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/etcd_runbooks.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_etcd_members 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/etcd_members.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_etcd_whole 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/etcd_whole.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_http_routes 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/http_routes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress_certificates 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress_certificates.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_ingress_labels 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/ingress_labels.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_server_ports 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/server_ports.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_server_ports PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_names_balancers 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/names_balancers.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_names_balancers PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_wanted 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/wanted.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_namespace_limits 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/namespace_limits.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_namespace_limits PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_command_memory 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/command_memory.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_command_memory PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_restored_credentials 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/restored_credentials.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_quotas 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/quotas.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_quota_of_role 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/quota_of_role.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_canary 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/canary.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_whole_changes 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/whole_changes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_job_limits 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/job_limits.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_strict_input 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/strict_input.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_desired_state 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/desired_state.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_starts_elsewhere 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/starts_elsewhere.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_starts_elsewhere PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_other_roots 120 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/other_roots.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_other_roots PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_rolling_restart 180 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rolling.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_members 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/members.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_recover 480 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/recover.py" --synod $<TARGET_FILE:synod>
  --flaky $<TARGET_FILE:flaky>)
synod_system_test(system_killed_agents 480 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/killed_agents.py" --synod $<TARGET_FILE:synod>
  --flaky $<TARGET_FILE:flaky>)
synod_system_test(system_overload 240 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/overload.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_zookeeper_ways 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/zookeeper_ways.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_observers 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/observers.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_secured 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/secured.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_secure_up 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/secure_up.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_certificate_revocation 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/certificate_revocation.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_rights 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_secrets 360 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/task_secrets.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_identities 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/identities.py" --synod $<TARGET_FILE:synod> --flaky $<TARGET_FILE:flaky>)
synod_system_test(system_rights_cases 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights_cases.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_audit 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/audit.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_rights_people 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights_people.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_rights_credentials 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights_credentials.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_rights_provider 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights_provider.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_rights_revocation 240 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/rights_revocation.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_authorization 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/authorization.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_node_certificates 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/node_certificates.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_volumes 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/volumes.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_volumes PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_task_confinement 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/task_confinement.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_task_confinement PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_local_users 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/local_users.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_local_users PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_route_access 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/route_access.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_route_access PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_walls 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/walls.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_walls PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_guests 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/guests.py" --synod $<TARGET_FILE:synod>)
# A sanitized server takes many times as long for each session.
set(returning_sessions 10000)
if(SYNOD_SANITIZE)
  set(returning_sessions 1000)
endif()
synod_system_test(system_faults 600 TIMED ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/faults.py"
  --synod $<TARGET_FILE:synod> --flaky $<TARGET_FILE:flaky>
  --sessions ${returning_sessions})
synod_system_test(system_slow_disks 400 HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/slow_disks.py"
  --synod $<TARGET_FILE:synod> --flaky $<TARGET_FILE:flaky>)
synod_system_test(system_chaos 300 BUSY ${system} ${chaos} --synod $<TARGET_FILE:synod> --rounds 1
  --stop-seconds 6)
synod_system_test(system_surroundings 180 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/surroundings.py" --synod $<TARGET_FILE:synod>)
if(SYNOD_SANITIZE)
  # What is left asks what a network or another program does to us, not what we do to our memory.
  return()
endif()
synod_system_test(system_hosts 240 TIMED ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/hosts.py"
  --synod $<TARGET_FILE:synod>)
# Where it may make no network namespaces.
set_tests_properties(system_hosts PROPERTIES SKIP_RETURN_CODE 77)
# What a package holds, and what its units start; machines that become one cluster.
synod_system_test(system_joining 300 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/joining.py"
  --synod $<TARGET_FILE:synod>)
set_tests_properties(system_joining PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_secure_join 600 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/secure_join.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_secure_join PROPERTIES SKIP_RETURN_CODE 77)
foreach(name etcd_restore full_state deleted_apps master_retries)
  synod_system_test(system_${name} 240 ${system}
    "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py" --synod $<TARGET_FILE:synod>)
endforeach()
synod_system_test(system_stored_apply 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/stored_apply.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_json_output 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/json_output.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_crowds 240 BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/crowds.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_crowds_long 900 HUNT BUSY ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/crowds.py" --synod $<TARGET_FILE:synod> --long)
synod_system_test(system_crowds_http 900 HUNT TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/crowds_http.py" --synod $<TARGET_FILE:synod>)
foreach(name compose_data compose_lifetimes compose_projects volume_swap volume_full_disk)
  synod_system_test(system_${name} 300 ${system}
    "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py" --synod $<TARGET_FILE:synod>)
endforeach()
set_tests_properties(system_compose_data system_compose_lifetimes system_compose_projects system_volume_full_disk
  PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_host_firewall 240 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/host_firewall.py")
foreach(name overlay_routes network_limits ingress_restart release_gate)
  synod_system_test(system_${name} 240 ${system}
    "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py" --synod $<TARGET_FILE:synod>)
endforeach()
set_tests_properties(system_host_firewall system_overlay_routes system_network_limits system_ingress_restart
  PROPERTIES SKIP_RETURN_CODE 77)
set(slow_cluster "${CMAKE_CURRENT_SOURCE_DIR}/system/slow_cluster.py" --synod $<TARGET_FILE:synod>
  --flaky $<TARGET_FILE:flaky>)
synod_system_test(system_slow_cluster 600 ${system} ${slow_cluster} flushes --short)
set_tests_properties(system_slow_cluster PROPERTIES SKIP_RETURN_CODE 77)
foreach(kind flushes stalls cpu)
  synod_system_test(system_slow_cluster_${kind} 2400 HUNT ${system} ${slow_cluster} ${kind})
  set_tests_properties(system_slow_cluster_${kind} PROPERTIES SKIP_RETURN_CODE 77)
endforeach()
synod_system_test(system_leaving 300 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/leaving.py"
  --synod $<TARGET_FILE:synod>)
set_tests_properties(system_leaving PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_workloads 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/workloads.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_stable_identity 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/stable_identity.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_primary_check 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/primary_check.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_stable_identity system_primary_check PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_without_root 200 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/without_root.py"
  --synod $<TARGET_FILE:synod>)
foreach(name reported_etcd reported_ensembles reported_compose grace_periods reused_numbers
    abandoned_agent)
  synod_system_test(system_${name} 240 ${system}
    "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py" --synod $<TARGET_FILE:synod>)
endforeach()
synod_system_test(system_reported_swarm 400 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/reported_compose.py" --synod $<TARGET_FILE:synod> --swarm)
set_tests_properties(system_reported_compose system_reported_swarm PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_mesos_metrics 240 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/mesos_metrics.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_pairs 400 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/pairs.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_pairs_leave 400 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/pairs.py" --synod $<TARGET_FILE:synod> --leave)
synod_system_test(system_leave_midway 200 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/leave_midway.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_pairs system_pairs_leave system_leave_midway PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_silent_framework 300 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/silent_framework.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_silent_framework PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_advice 300 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/advice.py"
  --synod $<TARGET_FILE:synod> --flaky $<TARGET_FILE:flaky>)
set_tests_properties(system_advice PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_joined_secrets 300 ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/joined_secrets.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_joined_secrets PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_packaged 400 BUSY ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/packaged.py"
  --synod $<TARGET_FILE:synod>)
synod_system_test(system_container 800 BUSY ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/container.py"
  --synod $<TARGET_FILE:synod>)
set_tests_properties(system_container PROPERTIES SKIP_RETURN_CODE 77)
# A few apps on agents that only speak: the benchmark goes on working, and what it asks for is answered.
if(SYNOD_BENCH)
  synod_system_test(system_load 120 BUSY ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/load.py"
    --synod $<TARGET_FILE:synod> --driver $<TARGET_FILE:master_bench>)
endif()
# Files that people have for their ZooKeeper, with our image in place of theirs.
synod_system_test(system_deployed 800 BUSY ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/deployed.py"
  --synod $<TARGET_FILE:synod> --only settings,bitnami,compose,kubernetes)
set_tests_properties(system_deployed PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_deployed_otherwise 800 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/deployed.py" --synod $<TARGET_FILE:synod>
  --only clickhouse,compose-own-address,confluent)
set_tests_properties(system_deployed_otherwise PROPERTIES SKIP_RETURN_CODE 77)
include(system/machines/tests.cmake)
include(system/backups.cmake)
include(system/health.cmake)
include(system/host_data.cmake)
include(system/portable.cmake)
synod_system_test(system_one_year 3600 TIMED HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/one_year.py" --synod $<TARGET_FILE:synod>
  --roots "${PROJECT_BINARY_DIR}/roots")
set_tests_properties(system_one_year PROPERTIES SKIP_RETURN_CODE 77)
# A few of all their faults, other ones every time, each for long.
synod_system_test(system_long_faults 900 TIMED HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/faults.py" --synod $<TARGET_FILE:synod> --flaky $<TARGET_FILE:flaky>
  --long --some 4)
synod_system_test(system_long_hosts 600 TIMED HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/hosts.py" --synod $<TARGET_FILE:synod> --long --some 2)
set_tests_properties(system_long_hosts PROPERTIES SKIP_RETURN_CODE 77)
# Its first run builds every release.
synod_system_test(system_upgrade 21600 TIMED HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/upgrade.py"
  --synod $<TARGET_FILE:synod>)
# The same masters and agents on Debian's Apache ZooKeeper instead of our coordinators.
synod_system_test(system_chaos_on_apache_zookeeper 240 BUSY ${system}
  "${PROJECT_SOURCE_DIR}/interop/ensemble.py" --apache -- sh -c
  "exec python3 -B '${chaos}' --synod '$<TARGET_FILE:synod>' --rounds 1 --stop-seconds 6 --zk zk://$ZK_ADDRESSES/mesos")

# Unmodified third-party clients and servers (interop/README.md).
# What needs other registries runs in `./dev test --all` only: the rest takes Debian's packages and npm.
foreach(name c kazoo node etcd-node etcd-go openid go back-to-back mesos-framework moving-in mirror kerberos pymesos airflow marathon
    edge etcdctl jetcd kubernetes patroni-etcd firewalls cgroups-v2 compose company)
  if(EXISTS "${PROJECT_SOURCE_DIR}/interop/${name}/run")
    set(when "")
    if(name MATCHES "^(pymesos|airflow|marathon|edge|etcd-go|etcdctl|jetcd|kubernetes|patroni-etcd|firewalls|cgroups-v2|compose|company)$")
      set(when HUNT)
    endif()
    synod_system_test(interop_${name} 300 BUSY ${when} "${PROJECT_SOURCE_DIR}/interop/run" ${name})
    set_tests_properties(interop_${name} PROPERTIES SKIP_RETURN_CODE 77)
  endif()
endforeach()
synod_system_test(interop_docker 3600 TIMED HUNT "${PROJECT_SOURCE_DIR}/interop/run" docker)
synod_system_test(interop_guides 7200 TIMED HUNT "${PROJECT_SOURCE_DIR}/interop/run" guides)
synod_system_test(interop_docker_recorded 900 BUSY ${system} "${PROJECT_SOURCE_DIR}/interop/docker/random_sequences.py"
  "${PROJECT_BINARY_DIR}/interop-docker" --recorded)
set_tests_properties(interop_docker interop_docker_recorded interop_guides PROPERTIES SKIP_RETURN_CODE 77)
# The alert rules by promtool; and a real Prometheus beside a real cluster in which each of them is made to fire.
synod_system_test(interop_alert_rules 120 "${PROJECT_SOURCE_DIR}/interop/prometheus/run" rules)
synod_system_test(interop_prometheus 600 BUSY HUNT "${PROJECT_SOURCE_DIR}/interop/run" prometheus)
set_tests_properties(interop_alert_rules interop_prometheus PROPERTIES SKIP_RETURN_CODE 77)
