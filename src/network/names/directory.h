// The table of one process, and who wants to hear of its changes.
//
// It is written by the leading scheduler of apps (lead, put, remove, tell), or by a Follower. Until
// it is whole nobody is told anything: what is not known yet is never told as "there is none".
//
// Threads  Confined to its Lane.
// Memory   Listeners take themselves off before they go.
#pragma once

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "network/names/core/table.h"
#include "platform/ports/lane.h"

namespace synod::names {

// Dotted, as core::Table::called() takes them; or `all_names`.
using NameSet = std::set<std::string, std::less<>>;
inline constexpr char all_names[] = "*";

class DirectoryListener {
 public:
  virtual ~DirectoryListener() = default;
  virtual void on_change(const core::Change& change) = 0;
  // Another table stands there: whatever was told before may be otherwise.
  virtual void on_replaced() = 0;
};

class Directory {
 public:
  explicit Directory(ports::Lane& lane) : lane_(lane) {}

  const core::Table& table() const { return table_; }
  // Once it was whole; what it says may be old.
  bool is_known() const { return is_known_; }
  // Of the cluster whose table it is: versions of another one mean nothing.
  const std::string& cluster() const { return cluster_; }
  // Since the leader was heard last; 0 where it leads here.
  std::int64_t age_ms() const;

  // --- where some names alone are followed (interest.h)

  // Those for which the table was told; nullopt: nobody has chosen.
  const std::optional<NameSet>& only() const { return only_; }
  // Whether the table says all of that name: if it is not there, nobody has it.
  bool covers(std::string_view name) const {
    return !only_ || only_->contains(name) || only_->contains(all_names);
  }
  // The same, for who is about to answer by it. If false, another table comes soon.
  bool need(const std::string& name) const;
  void on_need(std::function<void(const std::string&)> hears) { on_need_ = std::move(hears); }

  void add(DirectoryListener& listener) { listeners_.push_back(&listener); }
  void remove(DirectoryListener& listener) { std::erase(listeners_, &listener); }

  // --- here leads the scheduler of apps

  // What was followed before stays, and is told on.
  void lead(std::uint64_t epoch, const std::string& cluster);
  bool leads() const { return leads_; }
  core::Table& edit() { return table_; }
  // What edit() changed. `is_whole`: nothing is missing any more.
  void tell(bool is_whole);
  // Users' credentials with which the master still admits agents: these follow the table, too.
  void set_agent_credentials(std::set<std::string> all) { agent_credentials_ = std::move(all); }
  bool is_agent_credential(const std::string& one) const {
    return agent_credentials_.contains(one);
  }

  // --- others do

  void heard() { heard_at_ = lane_.now(); }
  // Older than what there is: false, and nothing happens.
  bool replace(core::Table table, const std::string& cluster,
               std::optional<NameSet> only = std::nullopt);
  bool apply(const core::Change& change);

 private:
  template <typename Call>
  void each(const Call& call) {
    const auto all = listeners_;  // some may go meanwhile
    for (DirectoryListener* listener : all) {
      if (std::ranges::contains(listeners_, listener)) {
        call(*listener);
      }
    }
  }

  ports::Lane& lane_;
  core::Table table_;
  std::set<std::string> agent_credentials_;
  std::string cluster_;
  std::optional<NameSet> only_;
  std::function<void(const std::string&)> on_need_;
  bool is_known_ = false;
  bool leads_ = false;
  Instant heard_at_;
  std::vector<DirectoryListener*> listeners_;  // told in the order in which they came
};

}  // namespace synod::names
