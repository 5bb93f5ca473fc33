// What a ContainerInfo asks for, as plain values; or what of it cannot be given, by name.
//
// Source      Mesos 1.11, docs/docker-containerizer.md, container-volume.md; docker run.
// Invariants  B1 every field and parameter is either in the result or refused: nothing is accepted
//                and forgotten, but for what says nothing here (docker's log options, rm, restart).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/containerizer/images/reference.h"
#include "orchestration/containerizer/shares/share.h"
#include "orchestration/containerizer/userns/id_map.h"
#include "orchestration/content/object.h"
#include "platform/base/result.h"

namespace mesos::v1 {
class ContainerInfo;
}

namespace synod::mesos {
struct TaskSetup;
}

namespace synod::containerizer {

// An object of the content store that a container needs beside its image.
struct ContentNeed {
  content::Reference object;
  std::string volume = {};  // that is filled from it; empty: it is mounted
  std::string sum = {};     // the fingerprint of its files, with a volume

  friend bool operator==(const ContentNeed&, const ContentNeed&) = default;
};

struct ImageWish {
  ImageReference image;
  bool force_pull = false;
  std::string credentials;       // a docker config.json of the framework's; empty: the agent's
  std::string confined_to = {};  // the directory that an image in a file must not leave
  std::vector<ContentNeed> objects = {};

  friend bool operator==(const ImageWish&, const ImageWish&) = default;
};

struct Mount {
  // One of the task's own files (task_files.h).
  struct File {
    std::string owner;  // as the task names it, and "1000:1000" once the image is known
    std::string mode;   // "0444"

    friend bool operator==(const File&, const File&) = default;
  };

  // Absolute, or below the sandbox; of a volume with a name that name, until the plan knows where
  // this agent keeps it.
  std::string source;
  std::string target;  // in the container; relative: below its sandbox
  bool read_only = false;
  bool is_named = false;
  std::optional<ImageWish> image;  // whose files are the source, once they are at hand
  bool is_filled = true;           // if it is named and empty: with the image's files at its target
  bool is_shared = false;          // with the other tasks of its group; then a relative path
  bool is_persistent = false;      // the source is a persistent volume, or lies in one
  // The directory that the source must not leave, whatever links a task has put below it; empty:
  // the source is mounted by its path.
  std::string confined_to = {};
  bool is_host_path = false;  // `confined_to` comes from the limits of a namespace
  bool is_anonymous = false;  // a volume that ends with its container
  std::optional<File> file = std::nullopt;
  bool may_create = true;  // a missing source; not where the limits only allow reading
  std::vector<std::string> lower_sources = {};  // of an image: its layers below `source`
  bool is_owned = false;  // a host path that is handed over to the users of the container
  std::optional<content::Reference> tree = std::nullopt;  // whose unpacked files are the source
  std::string subpath = {};      // the part of the volume or tree that is mounted
  bool belongs_to_user = false;  // while it is empty, like a persistent volume

  friend bool operator==(const Mount&, const Mount&) = default;
};

struct ProcessLimit {
  std::string type;  // "RLIMIT_NOFILE"
  std::uint64_t soft = 0;
  std::uint64_t hard = 0;
};

// Files in memory, for one container alone.
struct MemoryMount {
  std::string target;
  std::vector<std::string> options;  // mount(8)'s: "size=64m", "exec"
};

struct Device {
  std::string source;
  std::string target;
  std::string access = "rwm";
};

// A port of this machine that leads into a container.
struct PortMapping {
  std::uint16_t host = 0;
  std::uint16_t container = 0;
  bool is_udp = false;
  std::string address = {};   // the only one that it listens at; empty: see published_addresses
  bool is_published = false;  // `host` need not be among the task's resources

  friend bool operator==(const PortMapping&, const PortMapping&) = default;
};

struct Container : ImageWish {
  // bridge: one of its own, with a way out (network.h).
  enum class Network { host, none, bridge };
  enum class Seccomp { unspecified, on, off };
  // preferred: else it runs as its namespace's user. required: it names users or groups itself.
  enum class Userns { none, preferred, required };

  // Of type DOCKER: what the task does not say the image does, its user included.
  bool is_docker = false;
  Network network = Network::host;
  std::vector<PortMapping> ports;  // bridge only
  std::string joined_network;      // the file of one that others share; empty: it has its own
  bool is_internal = false;        // bridge: it reaches only containers and this machine
  bool has_terminal = false;
  // Its command does not run until a session asks for it (compose_service.h).
  bool is_held = false;
  std::string docker_socket;  // where it finds the read-only Docker API; empty: nowhere
  std::string hostname;
  std::string user;                       // as docker's --user; empty: not said
  std::vector<std::string> groups;        // in addition to the user's: names or numbers
  std::string directory;                  // to start in; empty: not said
  std::optional<std::string> entrypoint;  // in place of the image's; empty: none
  bool ignores_image_cmd = false;
  std::string stop_signal;  // empty: the image's
  std::map<std::string, std::string> environment;
  std::map<std::string, std::string> labels;
  std::vector<std::string> hosts;  // lines for /etc/hosts; host_gateway is this machine's address
  // Empty: as this machine has it.
  std::vector<std::string> name_servers;
  std::vector<std::string> name_search;
  std::vector<std::string> name_options;
  std::vector<Mount> mounts;
  std::vector<Mount> anonymous_volumes;  // without a source, until they become `mounts`
  std::vector<MemoryMount> memory_mounts;
  std::vector<Share> shares;
  std::vector<Device> devices;
  std::map<std::string, std::string> kernel_settings;  // sysctl(8)'s, of its own namespaces
  // A first process that is not the task's: it reaps what the task leaves, and the task's own
  // process ends by signals that it does not handle.
  bool has_init = false;
  bool no_new_privileges = false;
  Userns userns = Userns::none;
  std::optional<IdMap> id_map;  // set once it is known to get a user namespace
  // "70000:70000": volumes with names are this user's, or of no use to it; "": anybody's.
  std::string volumes_owner;
  std::string volumes_namespace;  // "/shop": whose new named volumes are; "": nobody's
  bool inherits_volumes = false;  // it may take over those from before access control
  std::string persistent_owner;   // "1000:1000": gets empty persistent volumes; "": as in the image
  bool owns_persistent = false;   // they are handed over here, not with the sandbox
  bool forbids_device_files = false;  // those that its images and named volumes hold
  Seccomp seccomp = Seccomp::unspecified;
  std::string seccomp_profile;      // one of the agent's, by name, in place of the built-in one
  bool shows_system_paths = false;  // of /proc and /sys, what is hidden otherwise
  bool skips_apparmor = false;
  bool privileged = false;
  bool read_only = false;
  bool share_pid = false;
  bool share_ipc = false;
  // Without "CAP_". `capabilities`: these and no others.
  std::optional<std::vector<std::string>> capabilities;
  std::vector<std::string> capabilities_added;
  std::vector<std::string> capabilities_dropped;
  std::vector<ProcessLimit> limits;
  std::uint64_t shm_bytes = 64ULL << 20;
  std::uint32_t processes_max = 0;  // threads included; 0: no limit
};

// Docker's word for this machine's address, as its containers reach it.
inline constexpr char host_gateway[] = "host-gateway";

// A volume's name becomes one of a folder: letters, digits, "_", "." and "-", as Docker has it.
Status check_name(const Mount& mount);

// Precondition: an image is asked for (has_image).
Result<Container> container_from(const ::mesos::v1::ContainerInfo& info,
                                 const std::string& default_registry);

// What of the setup concerns the container.
void apply_setup(const mesos::TaskSetup& setup, Container& container);

bool has_image(const ::mesos::v1::ContainerInfo& info);

// Of a container without an image: `network`, `ports` and `hostname` alone.
Result<Container> network_from(const ::mesos::v1::ContainerInfo& info);

}  // namespace synod::containerizer
