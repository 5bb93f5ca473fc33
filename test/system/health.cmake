synod_system_test(system_conditions 400 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/conditions.py"
  --synod $<TARGET_FILE:synod>)
foreach(name autoscaling converging_apply)
  synod_system_test(system_${name} 600 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py"
    --synod $<TARGET_FILE:synod>)
endforeach()
foreach(name alerts_machines alerts_control_plane daily_tools local_restarts node_features upgrade_rollback)
  synod_machines_test(${name} 2400 HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/${name}.py")
endforeach()
synod_machines_test(alerts_webhook 900 ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/alerts_webhook.py")
synod_machines_test(console_upgrade 900 HUNT ${system} "${CMAKE_CURRENT_SOURCE_DIR}/console/upgrade_view.py")
synod_system_test(system_autoscaling_speed 300 TIMED ${system} "${CMAKE_CURRENT_SOURCE_DIR}/system/autoscaling.py"
  --synod $<TARGET_FILE:synod> --timed)
