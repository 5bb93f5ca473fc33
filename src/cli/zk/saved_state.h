// The znodes and etcd keys that belong with an app's volumes. A state is a list of parts, each with
// its `kind` (znodes or keys), its `path` and its `items`.
//
// Invariant  Only those of the namespace of `place` are read or written.
// Source     docs/formats/backup-repository.md.
// Threads    The main thread only.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "server/session/session.h"

namespace synod::cli {

// Borrows the session and the target.
struct SavedState {
  // The same parts, with the items that they have now.
  Result<json::Value> read(const json::Value& parts) const;
  // Replaces those trees and prefixes. May be repeated.
  Status write(const json::Value& state) const;

  // What a restore has replaced lies in the namespace's znodes, under the id of its operation.
  Status set_aside(const std::string& id, const json::Value& state) const;
  // Null unless it is complete.
  Result<json::Value> read_set_aside(const std::string& id) const;
  // `needed` is asked after the listing, so that it knows of every operation that is in it.
  Status drop_set_aside(const std::function<Result<std::set<std::string>>()>& needed) const;

  Session& session;
  const Target& target;
  std::string place;
  std::function<void()> meanwhile = [] {};  // called often
};

}  // namespace synod::cli
