#include "orchestration/containerizer/paths.h"

#include <fmt/format.h>

namespace synod::containerizer {

std::string journal_directory(const std::string& work_dir) { return work_dir + "/meta/journal"; }

std::string masters_only_file(const std::string& work_dir) {
  return work_dir + "/meta/masters_only";
}
std::string open_to_file(const std::string& work_dir) { return work_dir + "/meta/open_to"; }
std::string executor_key_file(const std::string& work_dir) {
  return work_dir + "/meta/executor_key";
}
std::string endpoint_file(const std::string& work_dir) { return work_dir + "/meta/endpoint"; }

std::string sockets_directory(const std::string& work_dir) { return work_dir + "/sockets"; }

std::string program_directory(const std::string& work_dir, const std::string& name) {
  return work_dir + "/meta/programs/" + name;
}

std::string sandboxes_directory(const std::string& work_dir) { return work_dir + "/slaves"; }

std::string sandbox_directory(const std::string& work_dir, const SandboxKey& key) {
  const std::string parent = parent_directory(work_dir, key);
  return (parent.empty() ? sandboxes_directory(work_dir) + "/" + key.agent_id + "/frameworks/" +
                               key.framework_id + "/executors/" + key.executor_id + "/runs/"
                         : parent + "/" + shared_sandboxes + "/") +
         key.container_id;
}

std::string parent_directory(const std::string& work_dir, const SandboxKey& key) {
  return key.parent.empty() ? ""
                            : sandbox_directory(work_dir, {key.agent_id, key.framework_id,
                                                           key.executor_id, key.parent});
}

std::string volume_directory(const std::string& work_dir, const std::string& name) {
  return work_dir + "/volumes/" + name;
}

std::string volume_namespace_file(const std::string& work_dir, const std::string& name) {
  return work_dir + "/meta/volume_namespaces/" + name;
}

std::string provisioner_directory(const std::string& work_dir) { return work_dir + "/provisioner"; }

namespace {

std::vector<std::string> roots_below(const std::string& provisioner, const std::string& image_id,
                                     const std::vector<std::string>& layers) {
  if (layers.empty()) {
    return {provisioner + "/images/" + image_id + "/rootfs"};
  }
  std::vector<std::string> roots;
  for (auto layer = layers.rbegin(); layer != layers.rend(); ++layer) {
    roots.push_back(provisioner + "/layers/" + *layer);
  }
  return roots;
}

}  // namespace

std::vector<std::string> image_roots(const std::string& work_dir, const std::string& image_id,
                                     const std::vector<std::string>& layers) {
  return roots_below(provisioner_directory(work_dir), image_id, layers);
}

std::string bundle_directory(const std::string& work_dir, const std::string& container_id) {
  return provisioner_directory(work_dir) + "/containers/" + container_id;
}

std::string image_root_from_bundle(const std::string& image_id,
                                   const std::vector<std::string>& layers) {
  return fmt::to_string(fmt::join(roots_below("../..", image_id, layers), ":"));
}

std::string state_directory(const std::string& sandbox) { return sandbox + "/.synod"; }

std::string end_file(const std::string& sandbox) { return state_directory(sandbox) + "/end"; }

std::string executor_log(const std::string& sandbox) {
  return state_directory(sandbox) + "/executor.log";
}

}  // namespace synod::containerizer
