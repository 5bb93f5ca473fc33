# No failover or command parts a service or a cluster from its data.
foreach(name surviving_data host_data volume_catalog)
  synod_machines_test(${name} 900 ${system} "${CMAKE_CURRENT_LIST_DIR}/${name}.py")
endforeach()
synod_machines_test(volume_adoption 2400 HUNT ${system} "${CMAKE_CURRENT_LIST_DIR}/volume_adoption.py")
