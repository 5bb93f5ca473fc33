// Which objects the apps and jobs name, in any kept version, and where their tasks wait for them.
//
// Cost     An app's history is searched once for each change of its definition.
// Threads  Confined to one Lane.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/content/replication.h"
#include "orchestration/services/core/core.h"

namespace synod::content {

std::set<Reference> named_by(const services::core::App& app);

class Users {
 public:
  using HistoryOf = std::function<Bytes(const std::string& app)>;

  Users(const services::core::Core& core, HistoryOf history_of)
      : core_(core), history_of_(std::move(history_of)) {}

  // Returns whether its present definition names an object.
  bool note_change(const std::string& app);
  // Reads some of the apps that have changed. Returns the agents of their new tasks.
  std::set<std::string> review();
  bool is_current() const { return changed_.empty(); }
  Needs needs() const;
  // What definitions in force and tasks name.
  std::set<Reference> present() const;
  // What kept versions name, each with the number of its app's objects that are newer.
  std::map<Reference, std::size_t> ages() const;

 private:
  struct User {
    std::int64_t changed_ms = -1;
    std::vector<Reference> past;  // the newest first
    Needs present;
    std::set<std::string> launching;  // tasks
  };

  void review(const services::core::Core::Entry& entry, std::set<std::string>* agents);

  const services::core::Core& core_;
  const HistoryOf history_of_;
  std::set<std::string> changed_;
  std::map<std::string, User> users_;
};

}  // namespace synod::content
