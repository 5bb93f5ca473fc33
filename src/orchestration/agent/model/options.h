// How one agent is started.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/containerizer/cgroups.h"
#include "orchestration/containerizer/rotation.h"
#include "orchestration/resources/resources.h"
#include "orchestration/resources/text.h"
#include "platform/base/instant.h"
#include "platform/base/planted.h"
#include "platform/base/result.h"
#include "platform/http/audit.h"
#include "platform/http/guests.h"
#include "platform/http/router.h"
#include "platform/ports/host.h"
#include "platform/ports/lane.h"
#include "platform/ports/tls.h"

namespace synod::zkclient {
class Roster;
}

namespace synod::agent {

// When the sandboxes of ended containers go.
struct SandboxesOptions {
  Duration gc_delay = Duration::seconds(7 * 24 * 3600);
  double gc_disk_headroom = 0.1;
  Duration disk_watch_interval = Duration::seconds(60);
};

// What is offered beyond what the agent has, and when it is taken back.
struct Oversubscription {
  resources::Resources revocable;
  bool cpu_low_priority = true;
  // Above either load of the machine all that holds revocable resources is ended.
  std::optional<double> load_5min_max;
  std::optional<double> load_15min_max;
  Duration interval_min;  // between looks at the load
};

struct Options {
  std::string master;    // host:port or zk://host:port,.../path
  std::string work_dir;  // absolute
  std::string program;   // this binary, for executors and shims
  // Besides those that `master` names: as last known. May be null.
  std::shared_ptr<zkclient::Roster> coordinators = {};
  // What is listened on; the same is advertised, or in place of 0.0.0.0 one that others reach.
  std::string ip = "127.0.0.1";
  std::uint16_t port = 5051;  // 0: any
  // Enabled: HTTPS, and callers show certificates, all but this machine's executors.
  ports::Tls tls = {};
  http::Guests guests;                           // by Mesos' --http_credentials
  std::optional<access::Credential> credential;  // that masters are shown
  bool asks_executors = false;                   // for their tokens, while rights are open too
  std::string executor_socket;  // a Unix socket where executors are heard, too; empty: none
  // Lets all users of the machine connect to it, once it is there.
  std::function<Status(const std::string& path)> open_socket_to_all;
  std::string advertise_ip;
  std::uint16_t advertise_port = 0;
  std::string hostname;   // empty: the machine's name
  std::string resources;  // as --resources; what it does not name is measured
  Oversubscription oversubscription;
  std::string default_role = "*";
  std::string attributes;  // as --attributes
  std::string region;      // "": none is named
  std::string zone;
  containerizer::CgroupWishes cgroups;
  bool cgroups_enable_cfs = false;
  bool switch_user = true;
  bool is_root = false;
  std::string own_user;
  std::map<std::string, std::string> executor_environment;
  std::string java_library;  // libmesos.so, for programs of Java; empty: none
  Duration executor_registration_timeout = Duration::seconds(60);
  Duration executor_reregistration_timeout = Duration::seconds(15);
  Duration executor_shutdown_grace_period = Duration::seconds(5);
  Duration recovery_timeout = Duration::seconds(15 * 60);
  Duration registration_backoff_factor = Duration::seconds(1);
  Duration zk_session_timeout = Duration::seconds(10);
  bool accept_new_lineage = false;
  // Below this much free space on work_dir's file system the agent takes no new tasks.
  std::uint64_t disk_reserve_bytes = 64ULL << 20;
  // Of the disk, kept by the journal for when it is full: ends are written down, and told, then
  // too.
  std::size_t journal_room_bytes = 0;
  Duration measure_interval = Duration::seconds(1);
  Duration report_interval = Duration::seconds(2);
  Duration update_retry_min = Duration::seconds(10);
  std::string version;  // "0.1.0"
  std::string runtime;  // "runc 1.1.5", the OCI runtime that was found; empty: none
  // Of what tasks leave behind and write.
  SandboxesOptions sandboxes;
  std::size_t completed_executors_max = 150;  // of each framework, that are remembered
  bool enforce_disk_quota = false;
  Duration disk_count_interval = Duration::seconds(15);
  containerizer::RotationOptions rotation;
  // Of the URIs of tasks.
  std::string replica_volume_group;     // of LVM; empty: copies are files
  std::string frameworks_home;          // where relative paths begin
  std::string fetcher_cache_directory;  // this agent's alone; empty: below work_dir
  std::uint64_t fetcher_cache_bytes = 2ULL << 30;
  Duration fetcher_stall_timeout = Duration::seconds(60);
  std::map<std::string, std::string> seccomp_profiles;  // of --seccomp_config_dir, by name
  // Of containers that run an image.
  std::string docker_config;                   // docker config.json; empty: skopeo looks
  std::string docker_config_file;              // where that was read; each pull reads it again
  std::string default_registry = "docker.io";  // of names without a host
  std::string sandbox_directory = "/mnt/mesos/sandbox";
  std::map<std::string, std::string> own_environment;  // for the programs that pull and fetch
  std::uint64_t capabilities = ~0ULL;                  // those that the agent may hand on
  std::uint64_t open_files_max = ~0ULL;                // its hard limit, if it may not raise that
  std::string network_prefix = "10.87";                // of containers' own addresses
  http::Audit::Options audit;
  // In memory, this agent's alone: for secrets that are files. Empty: there can be none.
  std::string secrets_directory;
  // As in containerizer::Options.
  std::string resolver;
  std::string container_resolver;
  std::string overlay_prefix;
  // Adds routes of other parts of this process; they last as long as what it returns. On the
  // agent's Lane.
  std::function<std::shared_ptr<void>(ports::Lane&, http::Router&)> also_serves;
  // It stays the same agent if `meta` is lost. Under Mesos, removing that is how to get a new id.
  bool keeps_identity = false;
  // At each registration: what to send to that master once the agent and its executors have exited.
  std::function<void(const ports::HostPort& master, const Bytes& call)> keep_abandoned_call;
  // Called on the journal's Lane, before a launch and after an end (task_networks.h).
  std::function<void(const std::string& text)> keep_task_networks;
  std::uint16_t xds_port = 0;  // containerizer::Mesh::port
  // Keys for certificates of tasks, as PEM; none: they get none.
  struct KeyPair {
    std::string key;
    std::string public_key;
  };
  using MakeKey = std::function<Result<KeyPair>()>;
  MakeKey make_key;
  Duration image_unused_max = Duration::seconds(7 * 24 * 3600);
  PlantedBug planted = PlantedBug::none;
};

// What the agent has: --resources, and for what it does not name the machine's own (Mesos' rules:
// memory less 1 GiB, disk less 5 GiB, half of either where it is small, ports 31000 to 32000).
Result<resources::Resources> total_resources(const Options& options, const ports::Host& host);

}  // namespace synod::agent
