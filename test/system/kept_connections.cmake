synod_system_test(system_kept_connections 600 ${system} "${CMAKE_CURRENT_LIST_DIR}/kept_connections.py"
  --synod $<TARGET_FILE:synod>)
set_tests_properties(system_kept_connections PROPERTIES SKIP_RETURN_CODE 77)
synod_system_test(system_frozen_agent 300 ${system} "${CMAKE_CURRENT_LIST_DIR}/frozen_agent.py"
  --synod $<TARGET_FILE:synod>)
