// How the snapshots of several apps become the data of one restore operation.
//
// Source  docs/formats/backup-repository.md.
#pragma once

#include <map>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "cli/duties/saved_copy.h"

namespace synod::cli {

// What one operation restores.
struct Restoration {
  SavedCopy copy;
  std::map<std::string, std::set<std::string>> markers;  // by file: their paths in it
  std::map<std::string, json::Value> states;             // by app
  std::set<std::string> apps;
  std::set<std::string> instances;  // "shop/db.1"; empty: all

  void add_states(const std::string& name, const json::Value& manifest) {
    const json::Value all = json::Value(manifest["sharers"]).set(name, manifest);
    for (const auto& [app, saved] : all.members()) {
      if (!saved["state"].is_null()) {
        states.emplace(app, saved["state"]);
      }
    }
  }
  std::set<std::string> apps_with_state() const {
    return std::set<std::string>(std::from_range, std::views::keys(states));
  }
};

// An instance that is to be restored.
struct Due {
  std::string app;
  std::string number;
  std::string agent;
  const Repository::Snapshot* snapshot = nullptr;

  std::string name() const { return app + "." + number; }
  std::string copy() const { return snapshot->member_after(copy_prefix); }
};

// By a volume's kind and name: the id of the copy that supplies it, and its file.
using Supplied = std::map<std::string, std::pair<std::string, std::string>>;

// A commit that was interrupted has left the newest copy with only some of its apps. Those go back
// to the copy before, which the others still have. The last snapshot of a copy has its size.
std::vector<Repository::Snapshot> without_partial_copies(
    std::vector<Repository::Snapshot> snapshots);
// Leaves only the saved instance that `due` gets. False if the copy has none.
bool select_instance(const Due& due, json::Value* manifest);
// A directory within another is restored as a part of that.
void add_nested_markers(Restoration* all);
// Adds the volumes that `all` lacks, and says whether there were any. The app scheduler finds
// them by kind and name.
bool merge_copy(const Restoration& one, const std::string& id, Supplied* supplied,
                Restoration* all);

}  // namespace synod::cli
