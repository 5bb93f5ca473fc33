# Managed ensembles under the simulator.
file(GLOB sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*.cc")
add_library(synod_sim_ensembles STATIC ${sources})
target_link_libraries(synod_sim_ensembles PUBLIC synod_sim_parts)
synod_precompile(synod_sim_ensembles)
synod_unite(synod_sim_ensembles)
