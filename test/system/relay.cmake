# On the rig (machines/README.md).
foreach(name relay_faults ingress_nodes)
  synod_system_test(system_${name} 900 ${system} "${CMAKE_CURRENT_LIST_DIR}/${name}.py"
    --synod $<TARGET_FILE:synod> --roots "${PROJECT_BINARY_DIR}/roots")
  set_tests_properties(system_${name} PROPERTIES SKIP_RETURN_CODE 77)
  set_property(TEST system_${name} APPEND PROPERTY LABELS machines)
endforeach()
