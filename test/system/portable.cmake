# Compose projects from a machine that is no node.
foreach(name compose_portable compose_stacks compose_outages)
  synod_machines_test(${name} 900 ${system} "${CMAKE_CURRENT_LIST_DIR}/${name}.py")
endforeach()
synod_system_test(system_compose_uploads 400 ${system}
  "${CMAKE_CURRENT_LIST_DIR}/compose_uploads.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_compose_uploads PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_compose_replacements 700 ${system}
  "${CMAKE_CURRENT_LIST_DIR}/compose_replacements.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_compose_replacements PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_compose_large_upload 600 TIMED HUNT ${system}
  "${CMAKE_CURRENT_LIST_DIR}/compose_large_upload.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_compose_large_upload PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_compose_seeds 700 ${system}
  "${CMAKE_CURRENT_LIST_DIR}/compose_seeds.py" --synod $<TARGET_FILE:synod>)
set_tests_properties(system_compose_seeds PROPERTIES SKIP_RETURN_CODE 77)
