// Which volumes form a resource, and which nodes get its copies.
//
// Purity  Functions of the view.
#pragma once

#include "orchestration/controllers/replication/node_links.h"
#include "orchestration/controllers/replication/users.h"
#include "orchestration/replication/core/leader.h"
#include "orchestration/services/forecast/snapshot.h"

namespace synod::services::replicas {

// By id: copies that were found after a restore, when their volumes had other copies. Only a user
// deletes them.
using Superseded = std::map<std::string, replication::StoredRecords>;

bool holds_any(const replication::Resource& record, const std::string& name_space,
               const std::set<std::string>& names);

// The label's value; 0 if there is none, and -1 if it is wrong.
std::int64_t size_mib_of(const core::App& app);

inline constexpr char rebuild_label[] = "synod.storage.rebuild_after";
// The label's value; zero if there is none, and nullopt if it is wrong.
std::optional<Duration> rebuild_after_of(const core::App& app);

// Whether that node has reported that its copy holds the names of the volumes. A node has one
// volume of each name, so only tasks can reach a copy beside another namespace's volume.
bool holds_names(const NodeLinks& links, const replication::Resource& record,
                 const std::string& node);

// Whether its primary is such a copy.
bool is_aliased(const NodeLinks& links, const replication::Resource& record);

// Whether one of these apps has no task, and cannot get one there.
bool is_app_shut_out(const core::Core& core, const Users& users, const placement::Node& node);
std::set<std::string> running_apps(const Users& users);
// Their launches fail before the program starts, as when the node cannot pull an image.
std::set<std::string> apps_that_cannot_begin(const core::Core& core, const Users& users,
                                             const std::string& node, Instant now);
bool could_run_all(const core::Core& core, const Users& users, const placement::Node& node);

struct Planner {
  const core::Core& core;
  const UserIndex& users;
  const NodeLinks& links;
  const forecast::Snapshot* nodes;  // nullptr: they are not surveyed yet
  std::vector<const replication::Resource*> records;
  const std::map<std::string, int>& failures;  // by node: copies that did not work there
  const Superseded& superseded;

  // The resource with the volumes of the app, and of all that share one with it. A new one has no
  // id. Error `busy`: it needs `nodes`.
  Result<replication::Resource> resource_for(const core::App& app) const;
  // The id of the app's resource, and the node that must have its primary before the app's local
  // volumes can be imported. Both are empty if no node would do.
  std::pair<std::string, std::string> node_for_import(const core::App& app) const;
  // For a standby; or for the primary, if the record has none.
  Result<replication::Member> choose_node(const replication::Resource& record,
                                          const std::string& only = "") const;
  // The first from this offset on, in a circle; 0 if there is none.
  std::int64_t free_number(std::uint64_t offset) const;
  // What other resources have yet to allocate on that node.
  std::int64_t promised_mib(const replication::Resource& record, const std::string& node) const;
  // By the namespace's quota.
  std::int64_t size_mib_allowed(const replication::Resource& record) const;

 private:
  // The apps that share a volume with it, also through others. Adds their volumes to `names`.
  Users group_of(const core::App& app, std::set<std::string>* names) const;
  Result<const replication::Resource*> existing_for(const core::App& app,
                                                    const std::set<std::string>& names) const;
  const replication::Resource* of_project(const core::App& app) const;
  Result<std::string> add_volumes(const Users& group, replication::Resource* record) const;
  Status place(replication::Resource* record, const std::string& data_node) const;
  std::string why_unfit(const replication::Resource& record, const placement::Node& node) const;
  std::string taken_name(const replication::Resource& record, const std::string& node) const;
  bool may_share_name(const replication::Resource& record, const std::string& node) const;
};

}  // namespace synod::services::replicas
