// What has volumes, as backups and restores see it: apps, and what owns the volumes of no app.
#pragma once

#include <map>
#include <set>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

using VolumesOnAgents = std::set<std::pair<std::string, std::string>>;  // names and agents' ids

struct AppVolumes {
  struct Instance {
    bool is_lost = false;  // its node is not available, or a volume is missing
    bool is_away = false;  // the former
    bool is_in_use = false;
    std::string agent = {};  // its id; empty: it has no volumes yet
  };

  std::map<std::string, Instance> instances;  // by number; what is no app has the instance 1
  bool has_named = false;                     // which its instances may share
  bool has_persistent = false;                // which `volumes` leaves out
  bool is_read_only = false;  // all that it adds to the backups is files that it only reads
  std::string project;        // of Compose
  std::string path;           // whose grants and quotas apply
  VolumesOnAgents volumes;    // those it may share
  VolumesOnAgents written;
  VolumesOnAgents jobs;  // the ids of those that write to one of its volumes, and to another
  // Of a job's own volumes, or of a volume without an owner, if they are on one agent.
  std::set<std::string> idle_ids;
  bool is_gone = false;    // it is no app, and the node of its volumes was removed
  std::string saved_with;  // the app whose backup has all of its volumes; empty: its own does
  json::Value target;      // unless it is a whole app, the fields that name it in an operation
};

struct StoredData {
  // By name: "shop/db"; "blog" for a project's idle volumes; "shop/report@job"; "shop/NAME@ID".
  std::map<std::string, AppVolumes> owners;
  std::map<std::string, std::string> unprotected;  // by path: the directories that get no backup
  std::map<std::string, VolumesOnAgents> jobs;     // by id: what each writes to
  bool awaits_nodes = false;  // of a restored cluster, which may have newer data than any backup
  std::set<std::string> silent_agents;  // they have not listed their volumes, but may return
};

// From the app scheduler's list of volumes. With `names`, it may have only these owners and those
// that are linked to them.
Result<StoredData> stored_data(Session& session, const Target& target,
                               const std::set<std::string>& names = {});
// `instance`: a number, or empty for all.
json::Value volume_request(const char* kind, const std::string& name, const AppVolumes& volumes,
                           const std::string& instance);
// Whether it writes to a volume of the other, or above or below a directory that it writes to.
bool writes_to(const AppVolumes& writer, const AppVolumes& other);
bool share_a_volume(const AppVolumes& one, const AppVolumes& other);
// Also by a job, whose runs need the volumes of both.
bool are_linked(const AppVolumes& one, const AppVolumes& other);
// With only the instances and volumes of that agent; of all if it is empty.
AppVolumes part_on(AppVolumes app, const std::string& agent);
inline bool is_global(const json::Value& app) { return app["mode"].as_string() == "global"; }
// "shop/db" is within "shop/db", "shop" and "".
bool is_within_name(std::string_view name, std::string_view group);

}  // namespace synod::cli
