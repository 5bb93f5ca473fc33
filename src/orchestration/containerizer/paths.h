// The tree below an agent's --work_dir.
//
//   <work_dir>/
//     meta/journal/                         what the agent must not forget
//     meta/endpoint                         "ip:port" that executors of any life connect to
//     meta/volume_namespaces/NAME           the namespace that a named volume belongs to
//     sockets/agent.sock                    where executors may connect, too
//     slaves/<agent>/frameworks/<framework>/executors/<executor>/runs/<container>/   the sandbox
//       containers/<container>/             sandboxes of its tasks, if it is the default executor's
//       stdout, stderr                      of the task's command
//       .synod/                             ours: executor.log, end (how the task ended)
//     fetch/                                artifacts that tasks share
//     volumes/NAME/                         of tasks, kept until somebody removes it
//     provisioner/images/<id>/              config.json and the list of layers, shared by its
//     containers provisioner/index                     which names mean which images
//     provisioner/containers/<container>/   what runs of an image: config.json, the files it
//     changes
//
// Source  Mesos 1.11, slave/paths.hpp and docs/sandbox.md: tools find sandboxes by it. Mesos' own
//         meta tree is replaced by the one journal.
#pragma once

#include <string>
#include <vector>

namespace synod::containerizer {

struct SandboxKey {
  std::string agent_id;
  std::string framework_id;
  std::string executor_id;
  std::string container_id;
  // Of a task below the default executor: that one's container, in whose sandbox its own lies.
  std::string parent = {};
};

// Its control groups below the root of each hierarchy: within those of its group, if it has one.
inline std::string cgroup_name(const SandboxKey& key) {
  return key.parent.empty() ? key.container_id : key.parent + "/" + key.container_id;
}

std::string journal_directory(const std::string& work_dir);
// There while rights are on: the agent answers its masters alone.
std::string masters_only_file(const std::string& work_dir);
// To whom of the machine's users the agent is open besides, as its masters have said.
std::string open_to_file(const std::string& work_dir);
// The key of its executors' tokens, then the containers that began without one, line by line.
std::string executor_key_file(const std::string& work_dir);
std::string endpoint_file(const std::string& work_dir);
// Of the socket for executors, unless that is told to lie elsewhere. Nothing else is in it.
std::string sockets_directory(const std::string& work_dir);
inline constexpr char executor_socket_name[] = "/agent.sock";
// Of a program that the agent runs for itself: what it says goes there.
std::string program_directory(const std::string& work_dir, const std::string& name);
std::string sandboxes_directory(const std::string& work_dir);
std::string sandbox_directory(const std::string& work_dir, const SandboxKey& key);
inline constexpr char shared_sandboxes[] = "containers";
// The sandbox that it lies in; empty if it lies in none.
std::string parent_directory(const std::string& work_dir, const SandboxKey& key);

std::string volume_directory(const std::string& work_dir, const std::string& name);
std::string volume_namespace_file(const std::string& work_dir, const std::string& name);

// Of images: docs/formats/provisioner.md.
std::string provisioner_directory(const std::string& work_dir);
std::string bundle_directory(const std::string& work_dir, const std::string& container_id);
// The directories with an image's files, the top one first. `layers`: as in ImageFiles.
std::vector<std::string> image_roots(const std::string& work_dir, const std::string& image_id,
                                     const std::vector<std::string>& layers);
// The same as its containers' overlays name them: relative, short, without a comma.
std::string image_root_from_bundle(const std::string& image_id,
                                   const std::vector<std::string>& layers);

// Inside a sandbox.
std::string state_directory(const std::string& sandbox);
std::string end_file(const std::string& sandbox);
std::string executor_log(const std::string& sandbox);

}  // namespace synod::containerizer
