add_subdirectory(images)
add_subdirectory(seccomp)

synod_folder(containerizer LINKS synod_containerizer_images synod_containerizer_seccomp synod_resources synod_translate synod_access synod_json
  synod_content synod_mesos synod_ports synod_base)
target_sources(synod_containerizer PRIVATE userns/setup.cc shares/mounting.cc shares/share.cc)
target_sources(synod_containerizer PRIVATE debugging/command_cgroup.cc debugging/config.cc debugging/tools.cc)
include("${PROJECT_SOURCE_DIR}/cmake/shell_scripts.cmake")
synod_shell_scripts(synod_containerizer host_firewall.sh fill_volume.sh mount_share.sh keep_layer.sh lend_tar.sh apparmor.sh outer_network.sh
  forward_probe.sh share_network.sh unmapped_owners.sh hand_over.sh)
target_sources(synod_containerizer PRIVATE content/mounting.cc volumes/mount_points.cc volumes/replaced_volumes.cc)
synod_shell_scripts(synod_containerizer content_sum.sh read_object.sh unpack_content.sh volumes/mount_points.sh
  volumes/replaced_volumes.sh)
synod_shell_scripts(synod_containerizer debugging/enter_task.sh)
