# Stored operations under the simulator.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
add_library(synod_sim_operations STATIC ${sources})
target_link_libraries(synod_sim_operations PUBLIC synod_sim_parts synod_sim_ensembles synod_controllers_nodes)
synod_precompile(synod_sim_operations)
synod_unite(synod_sim_operations)
