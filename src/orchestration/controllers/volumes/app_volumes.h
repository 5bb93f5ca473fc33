// The volumes of an app, and where they lie on an agent.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orchestration/services/core/core.h"

namespace synod::services::volume_ops {

struct AppVolume {
  bool is_named = false;
  std::string name;  // of a persistent volume: its containerPath
  bool is_on_main_disk = true;
  bool is_anonymous = false;  // of one Compose container; its agent keeps it like a named one

  const char* kind() const { return is_named ? "named" : "persistent"; }
};

struct Home {
  std::string agent_id = {};  // empty: the instance has no volumes yet
  std::string agent_name = {};
  bool has_task = false;
  std::string reservation = {};  // of its persistent volumes
};

struct StatefulApp {
  std::string name;
  bool is_pod = false;
  bool is_global = false;
  std::uint32_t instances = 0;
  std::vector<AppVolume> volumes;
  std::map<std::uint32_t, Home> homes;  // by the number of the instance
  bool is_tied = true;         // else its homes are only where its containers have last run
  bool has_host_data = false;  // which no operation copies or deletes

  bool mounts(const std::string& named) const;
  Home home_of(std::uint32_t instance) const;
  std::string name_of(std::uint32_t instance) const {
    return name + "." + std::to_string(instance);
  }
};

// As its agent lists it.
struct StoredVolume {
  std::string path;  // below the agent's work directory
  std::int64_t size_bytes = 0;
  std::string name_space = {};     // of a named volume, with access control on
  std::string user = {};           // "UID:GID" of its directory; empty from an agent before 0.6.0
  std::string owner = {};          // the Compose project's group
  std::string reservation = {};    // of a persistent volume of the app scheduler
  std::int64_t changed_at_ms = 0;  // of any of its files; 0 from an agent before 0.6.0
  std::string project_name = {};   // of an anonymous volume, since 0.7.0
};

bool is_stateful(const core::Core::Entry& entry);
// A Compose service whose anonymous volumes can be moved. If only its image declares them, nothing
// keeps it on their agent, so it must be stopped.
bool has_movable_containers(const core::Core::Entry& entry);
StatefulApp stateful_app_of(const core::Core::Entry& entry);
std::vector<StatefulApp> stateful_apps(const core::Core& core);

// The `owner` of the app's anonymous volumes: "/shop:db".
std::string anonymous_owner(const std::string& app);
// Whether the volume of that name is an anonymous one of the instance.
bool is_anonymous_name(const std::string& name, const std::string& app, std::uint32_t instance);

// Of a persistent volume: where its seed would lie.
std::string volume_path(const StatefulApp& app, std::uint32_t instance, const AppVolume& volume);
// Whether `stored` is the volume at that path, or has grown from that seed. A persistent one must
// also have that reservation, if one is given.
bool is_volume_at(const StoredVolume& stored, const std::string& path,
                  const std::string& reservation);
// Whether it was once a volume of the app, judged by its name.
bool was_volume_of(const StoredVolume& stored, const StatefulApp& app);

}  // namespace synod::services::volume_ops
