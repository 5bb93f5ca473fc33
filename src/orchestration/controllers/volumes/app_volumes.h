// The instances that mount volumes, and where these lie on an agent.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "orchestration/services/core/storage/bindings.h"

namespace synod::services::volume_ops {

struct AppVolume {
  volumes::Kind kind = volumes::Kind::named;
  std::string name;             // of a persistent volume: its containerPath
  std::string path;             // on its agent; of a persistent volume: where its seed would lie
  std::string mounted_by = {};  // "shop/db.1"; that app may have been deleted
  bool writes = true;
  std::string reservation = {};  // of a persistent volume
  bool is_on_main_disk = true;

  bool is(volumes::Kind other) const { return kind == other; }
};

// An instance, with the agent that has its volumes.
struct Mounter {
  std::string app;
  std::uint32_t instance = 0;
  std::string place = {};
  std::string agent_id = {};  // empty: it has none yet
  std::string agent_name = {};
  bool has_task = false;
  bool has_run = false;         // there, so it may use what it names
  bool is_tied = false;         // by its home; else that agent is only where it runs or has run
  bool ends_by_itself = false;  // a run of a job, or a one-off container
  bool can_stop = true;         // it is no pod
  bool is_global = false;       // so it cannot leave its agent
  std::string pin = {};         // equal for the services of a project that are pinned together
  std::vector<AppVolume> volumes = {};

  std::string name() const { return app + "." + std::to_string(instance); }
  bool mounts(const std::string& named) const;
  bool writes_to(const AppVolume& volume) const;
};

// As its agent lists it.
struct StoredVolume {
  std::string path;  // below the agent's work directory
  std::int64_t size_bytes = 0;
  std::string name_space = {};     // of a named volume, with access control on
  std::string user = {};           // "UID:GID" of its directory
  std::string owner = {};          // the Compose project's group
  std::string reservation = {};    // of a persistent volume of the app scheduler
  std::int64_t changed_at_ms = 0;  // of any of its files
  std::string project_name = {};   // of an anonymous volume
};

inline constexpr std::string_view named_directory = "volumes/";
inline constexpr std::string_view job_user_prefix = "job:";  // in the catalog: "job:shop.report.1"

bool is_stateful(const core::Core::Entry& entry);
// Without its anonymous volumes. The instance need not exist.
Mounter mounter_of(const core::Core& core, const core::Core::Entry& entry, std::uint32_t instance);
// All that have volumes or a pin. `agents`: ids, by the values that a pin may have.
std::vector<Mounter> all_mounters(const core::Core& core,
                                  const std::map<std::string, std::string>& agents);
AppVolume app_volume_of(const volumes::Volume& volume);
// Whether the instance would see a change to that volume of its agent. `place`: of its owner.
bool uses(const Mounter& mounter, const AppVolume& volume, const std::string& place);

// The `owner` of the app's anonymous volumes: "/shop:db".
std::string anonymous_owner(const std::string& app);

}  // namespace synod::services::volume_ops
