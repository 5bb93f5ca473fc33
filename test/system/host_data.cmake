# No failover or command parts a service or a cluster from its data.
foreach(name surviving_data forgotten_moves host_data volume_catalog image_volumes host_disks)
  synod_machines_test(${name} 900 ${system} "${CMAKE_CURRENT_LIST_DIR}/${name}.py")
endforeach()
synod_machines_test(restored_cluster 1500 ${system} "${CMAKE_CURRENT_LIST_DIR}/restored_cluster.py")
synod_system_test(system_volume_rollback 200 ${system} "${CMAKE_CURRENT_LIST_DIR}/volume_rollback.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_surviving_volumes 400 ${system} "${CMAKE_CURRENT_LIST_DIR}/surviving_volumes.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_stale_volumes 400 ${system} "${CMAKE_CURRENT_LIST_DIR}/surviving_volumes.py" --synod $<TARGET_FILE:synod>
  --former-node-first)
synod_system_test(system_volume_scale 900 HUNT TIMED ${system} "${CMAKE_CURRENT_LIST_DIR}/volume_scale.py" --synod $<TARGET_FILE:synod>)
synod_system_test(system_release_disks 300 ${system} "${CMAKE_CURRENT_LIST_DIR}/release_disks.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_release_disks system_stale_volumes system_surviving_volumes system_volume_rollback system_volume_scale PROPERTIES SKIP_RETURN_CODE 77)
