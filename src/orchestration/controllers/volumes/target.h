// What a request is about: the volumes of an app, a project or a job, or one volume; and who else
// must stop or move with them.
//
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <set>

#include "orchestration/controllers/volumes/directories.h"
#include "orchestration/controllers/volumes/facts.h"
#include "orchestration/controllers/volumes/operation_json.h"

namespace synod::services::volume_ops {

// Of a restore. By default it is `lost` if anything is, and else `all`.
enum class Scope : std::uint8_t { by_default, lost, all };

struct Request {
  Kind kind = Kind::backup;
  std::string target;
  std::string volume_id;                  // in place of the target
  std::optional<std::uint32_t> instance;  // else all
  std::set<std::string> only;             // names of volumes; empty: all
  std::set<std::string> with_instances;   // "shop/db.1": their volumes count as the target's
  std::set<std::string> with_volumes;     // ids of volumes without an app: likewise
  std::set<std::string> held;             // those of them that no run may use during a live backup
  std::string agent_id;
  std::string volume;  // of an import
  std::string path;    // that is to own it
  bool is_live = false;
  bool has_consent = false;
  bool force = false;
  bool if_stopped = false;
  bool is_restricted = false;    // a server asks for a team, and gets a team's checks
  bool with_host_paths = false;  // also those outside the project's directory
  bool queues = false;           // a backup waits for other backups of its volumes
  json::Value manifest;          // of a restore
  Scope scope = Scope::all;
  Restore restore = {};
  bool only_plans = false;

  bool is_joint() const { return !with_instances.empty() || !with_volumes.empty(); }
};

// Volumes on one agent.
struct VolumeSet {
  std::string agent_id = {};  // empty: they do not exist yet
  std::string agent_name = {};
  bool has_task = false;
  std::vector<AppVolume> volumes = {};
  std::set<std::string> pins = {};
  std::vector<Mounter> others = {};  // users beside the target's own app
};

struct Target {
  std::string name;
  std::string place;  // where its caller needs the permission
  std::string app;    // empty: it is no app
  bool is_pod = false;
  bool is_global = false;
  bool is_tied = true;  // it would wait for an agent that is lost
  std::uint32_t instances = 0;
  std::map<std::uint32_t, VolumeSet> sets;  // of an app: by instance

  std::string name_of(std::uint32_t set) const {
    return app.empty() ? name : app + "." + std::to_string(set);
  }
};

// Empty if all secrets of the app exist.
using WhyNoSecrets = std::function<std::string(const core::App&)>;

// Borrows the core, and is valid until its next step.
struct Situation {
  const core::Core& core;
  const Request& request;
  const access::Pass& pass;
  const Facts& facts;
  const IsInProject& is_in_project;
  std::vector<Mounter> mounters = all_mounters(core, facts.ids_by_name());
  Target target = {};
  std::optional<volumes::Catalog::Found> scope = {};  // of a listing that is not of all volumes
  WhyNoSecrets why_no_secrets = nullptr;

  // The catalog's volumes, or those in the scope.
  volumes::Catalog::Found recorded() const;
  bool is_restricted() const {
    return request.is_restricted || !pass.may_everywhere(access::Right::own);
  }
  bool may(access::Right right, const std::string& place) const;
  DirectoryRule rule_of(const AppVolume& directory) const {
    DirectoryRule rule = rule_for(core, pass, !is_restricted(), is_in_project, directory);
    rule.is_default |= directory.writes && request.kind != Kind::move;
    return rule;
  }
  // Those of the request's `with_instances` whose apps exist.
  std::vector<Mounter> companions() const;
  // Those of its `with_volumes` that are recorded.
  volumes::Catalog::Found idle_companions() const;
  // The target's own volumes.
  VolumeSet set_of(std::uint32_t number) const;
  // The same, with all that must share their agent if they leave it. A global app stays.
  VolumeSet moving_with(std::uint32_t number) const;
};

// The place whose permissions apply to a recorded volume.
std::string place_of(const volumes::Volume& volume);
// Precondition: the situation has its target.
Status check_companions(const Situation& situation);
// not_found also for what the caller may not see.
Result<Target> find_target(const Situation& situation);

}  // namespace synod::services::volume_ops
