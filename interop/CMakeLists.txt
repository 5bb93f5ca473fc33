add_executable(compose_model compose/model.cc)
target_link_libraries(compose_model PRIVATE synod_compose synod_options)
set_target_properties(compose_model PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}")
