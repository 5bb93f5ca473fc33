set(on_rig --synod $<TARGET_FILE:synod> --roots "${PROJECT_BINARY_DIR}/roots")
synod_system_test(system_namespace_state 600 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/namespace_state.py" ${on_rig})
synod_system_test(system_namespace_shares 1200 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/namespace_shares.py" ${on_rig})
synod_system_test(system_namespace_disks 1200 TIMED ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/namespace_disks.py" ${on_rig})
synod_system_test(system_namespace_connections 600 HUNT ${system}
  "${CMAKE_CURRENT_SOURCE_DIR}/system/namespace_connections.py" ${on_rig})
set_tests_properties(system_namespace_state system_namespace_shares system_namespace_disks system_namespace_connections PROPERTIES SKIP_RETURN_CODE 77)
set_property(TEST system_namespace_state system_namespace_shares system_namespace_disks system_namespace_connections APPEND PROPERTY LABELS machines)
