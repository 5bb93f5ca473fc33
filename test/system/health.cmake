synod_system_test(system_conditions 300 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/conditions.py"
  --synod $<TARGET_FILE:synod>)
foreach(name alerts_machines local_restarts upgrade_rollback)
  synod_machines_test(${name} 2400 HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py")
endforeach()
