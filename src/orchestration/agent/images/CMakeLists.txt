synod_folder(agent/images LINKS synod_containerizer_images synod_base synod_json synod_ports synod_access
  synod_http synod_containerizer synod_agent_os TEST_LINKS synod_sim)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_agent_images join_chunks.sh keep_blobs.sh pack_image.sh unpack_copy.sh
  evict_trees.sh remove_layers.sh without_policy.sh unpack_layers.sh)
