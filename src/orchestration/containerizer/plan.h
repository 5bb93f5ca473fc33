// How an executor is run, or why it cannot be.
//
// Source   Mesos 1.11, slave/slave.cpp: environment of executors, the command executor's extra 0.1
//          cpu and 32 MB.
// Purity   Same request and options, same plan.
// Memory   Values; the messages of a Request are borrowed during the call.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/containerizer/artifact.h"
#include "orchestration/containerizer/bundle.h"
#include "orchestration/containerizer/cgroups.h"
#include "orchestration/containerizer/container.h"
#include "orchestration/containerizer/kept_volumes.h"
#include "orchestration/containerizer/mesh.h"
#include "orchestration/containerizer/network.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/rotation.h"
#include "orchestration/containerizer/secrets.h"
#include "orchestration/mesos/task_setup.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/processes.h"

namespace mesos::v1 {
class CommandInfo;
class ExecutorInfo;
class FrameworkInfo;
class TaskInfo;
}  // namespace mesos::v1

namespace synod::containerizer {

struct Options {
  std::string work_dir;  // absolute
  std::string program;   // this binary: `PROGRAM executor`, `PROGRAM shim -- ...`
  Cgroups cgroups;
  bool cgroups_enable_cfs = false;
  bool revocable_cpu_low_priority = true;
  // Run commands as their framework wishes; needs root. Otherwise everything runs as `own_user`.
  bool switch_user = true;
  bool is_root = false;
  std::string own_user;
  std::string agent_endpoint;        // ip:port
  std::string executor_socket = {};  // where the agent hears executors, too; empty: nowhere
  Bytes executor_key = {};  // of which the tokens of executors are made; none: they get none
  Duration recovery_timeout = Duration::seconds(15 * 60);
  Duration executor_reregistration_timeout = Duration::seconds(2);
  Duration executor_shutdown_grace_period = Duration::seconds(5);
  // What every executor finds in its environment: PATH, SYNOD_CLUSTER, and what
  // --executor_environment_variables names.
  std::map<std::string, std::string> environment;
  std::string java_library;  // libmesos.so, for whatever runs without an image; empty: none
  RotationOptions rotation;
  std::string frameworks_home;  // where relative paths among URIs begin; empty: nowhere
  // Of containers that run an image.
  std::string runtime = "runc";
  std::string default_registry = "docker.io";
  std::string sandbox_directory = "/mnt/mesos/sandbox";
  std::uint64_t capabilities = ~0ULL;    // the agent's own: it can give no others
  std::uint64_t open_files_max = ~0ULL;  // its hard limit, if it may not raise that
  // Of networks of their own (network.h): where their addresses lie, and where the agent listens.
  std::string network_prefix = "10.87";
  std::string agent_ip = "127.0.0.1";
  // The only name server of tasks on the machine's network, and of those with one of their own.
  // Empty: they use the machine's.
  std::string resolver = {};
  std::string container_resolver = {};
  std::string overlay_prefix = {};  // network.h
  Mesh mesh = {};
  std::map<std::string, std::string> seccomp_profiles = {};  // in Docker's format, by name
  std::map<std::string, std::string> node_facts = {};        // for templates: "node.hostname"

  NetworkAddresses network_addresses() const {
    return {network_prefix, overlay_prefix, container_resolver};
  }
};

enum class RunKind { command, custom };

struct Request {
  SandboxKey key;
  RunKind kind = RunKind::command;
  const ::mesos::v1::FrameworkInfo& framework;
  const ::mesos::v1::ExecutorInfo& executor;
  const std::vector<::mesos::v1::TaskInfo>& tasks;  // those known at the launch
  std::string walls = {};  // what its place allows it (platform/access/limits.h); "": everything
  std::vector<VolumePath> group_volumes = {};  // the persistent ones of all tasks of its group
  bool is_running = false;  // it was admitted, perhaps by the rules of an earlier release
};

// Why not. `invalid`: no agent could run it as it is written. `is_beyond`: its place does not allow
// it.
struct Refusal {
  bool invalid = false;
  std::string message;
  bool is_beyond = false;

  template <typename T>
  operator Result<T, Refusal>(this Refusal self) {
    return std::unexpected(std::move(self));
  }
};

// A name in a sandbox for something outside of it.
struct OutsideLink {
  std::string target;
  std::string path;
  bool may_be_there = false;  // others make the same
};

struct Plan {
  std::string sandbox;
  std::vector<std::string> directories;  // make each, in order; then
  // The user whom the command and its files belong to, its sandbox first; empty: the agent's own.
  std::string sandbox_owner;
  std::vector<std::string> wanted_directories;  // make those that are not there
  std::vector<FileWrite> files;                 // make these; then
  std::vector<std::string> kept_volumes;  // these must be there, and are handed to the same user
  // Make those that are not there, for the same user: what tasks of a group share.
  std::vector<std::string> shared_directories;
  std::vector<OutsideLink> links;   // and show them
  std::vector<Artifact> artifacts;  // fetch these into it
  CgroupLimits limits;
  CgroupPlan cgroups;                           // then these
  ports::ProcessSpec process;                   // then this, at its barrier
  std::optional<ports::TerminalSize> terminal;  // of what that process starts
  std::optional<GroupNetwork> network;          // made before it, if it shares one
  // An image must be at hand first: add_image completes the plan with it.
  std::optional<Container> container;
  std::vector<std::string> volume_images;  // ids, of those at hand already
  SecretWishes secrets;                    // to be had before all else is made
  std::string memory;                      // our folder for them, in memory; empty: there is none
  std::vector<FileWrite> private_files;    // below it
  mesos::TaskSetup setup;
  std::map<std::string, std::string>
      file_secrets;                    // values for `setup.files`, until those are made
  std::vector<FileWrite> owned_files;  // as `private_files`, but the sandbox's owner's
  std::string identity;                // the folder for the task's certificate; empty: it gets none
};

Result<Plan, Refusal> plan(const Options& options, const Request& request);

// Whether its command runs as the sandbox's owner, who then gets its persistent volumes too.
bool runs_as_sandbox_owner(const Plan& plan);
// Folders of the sandbox that its container mounts as volumes, where it runs as the sandbox's
// owner.
std::vector<std::string> volumes_in_sandbox(const Plan& plan);

// What its control groups hold the container to, as long as it has these tasks.
CgroupLimits limits_of(const Options& options, const Request& request);

// Texts of this machine that its containers see or follow.
struct HostFiles {
  std::string passwd;
  std::string group;
  std::string hosts;
  std::string resolv_conf;
  std::string kernel;              // "6.1.0-18-amd64"
  std::string why_no_userns = {};  // for a container that wants one
  bool has_apparmor = false;
};

// Precondition: plan.container.
Status add_image(const Options& options, const Request& request, const ImageFiles& image,
                 const HostFiles& host, Plan& plan);

// The variable by which everything that a container left behind is found.
inline constexpr char container_variable[] = "SYNOD_CONTAINER";

// nullopt if this build can do all that the command and its task ask for, else what it cannot.
std::optional<std::string> unsupported(const ::mesos::v1::TaskInfo& task);
std::optional<std::string> unsupported(const ::mesos::v1::ExecutorInfo& executor);

// As Mesos writes durations: "5secs", "15mins", "250ms".
std::string duration_text(Duration duration);

}  // namespace synod::containerizer
