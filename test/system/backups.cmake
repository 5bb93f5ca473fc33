# A backup that is called ok restores its app.
synod_system_test(system_volume_export 60 ${system} "${CMAKE_CURRENT_LIST_DIR}/volume_export.py" --synod $<TARGET_FILE:synod>)
synod_machines_test(backup_restores 1500 ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_restores.py")
synod_machines_test(backup_projects 1500 ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_projects.py")
synod_machines_test(backup_sharers 1200 ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_sharers.py")
synod_machines_test(backup_neighbors 1200 ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_neighbors.py")
synod_machines_test(backup_interrupts 900 ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_interrupts.py")
synod_machines_test(backup_downtime 1800 HUNT TIMED ${system} "${CMAKE_CURRENT_LIST_DIR}/backup_downtime.py")
synod_machines_test(ha_shop_replicas 1800 HUNT ${system} "${CMAKE_CURRENT_LIST_DIR}/ha_shop_replicas.py")
