// What agents tell of themselves that no rule reads: pids and what is used. For the page only.
//
// Threads  Confined to the ApiServer's Lane, but for Reports.
// Memory   Per open agent stream, what its last USAGE said, the pids of its running tasks, and a
//          kilobyte of each for its last hour.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/master/core/types.h"
#include "platform/ports/address.h"

namespace synod::mesos::internal {
class AgentCall;
}

namespace synod::master {

inline constexpr std::uint64_t disk_free_percent_min = 10;  // as for `doctor`

struct UsedBy {
  struct Then {
    std::int64_t at_ms = 0;
    float cpus = 0;
    float mem_mib = 0;
  };
  double cpus = 0;  // mean since the sample before
  double mem_mib = 0;
  double cpu_seconds = 0;         // in all
  double at_seconds = 0;          // of the sample
  std::vector<Then> lately = {};  // one a minute, of the last hour
};

struct AgentReport {
  // A task or executor by framework and id.
  using Key = std::pair<core::FrameworkId, std::string>;

  core::AgentId agent;  // once it is registered
  std::string ip;       // where it listens, as it says
  std::uint16_t port = 0;
  bool is_outdated = false;   // operations/core/release.h
  bool is_elsewhere = false;  // on another machine than this master, as far as can be told
  std::string version;        // "0.7.0"
  std::uint64_t pid = 0;
  std::string one_user;    // whom all its tasks run as; "": they have users of their own
  bool has_teams = false;  // whose tasks it runs: so that it matters
  double cpus_used = 0;
  double mem_used_mib = 0;
  double disk_used_mib = 0;
  std::uint64_t disk_free_percent = 100;
  std::map<Key, UsedBy> executors;
  std::map<Key, std::uint64_t> task_pids;
  std::set<Key> may_be_root;            // tasks that were started without limits that forbid it
  std::map<Key, std::string> launches;  // what tasks that do not run yet wait for
};

// What all agents said last, as it stood at a moment. It does not change, so that any Lane may read
// it; agents that said nothing since share their reports with the moment before.
class Reports {
 public:
  // nullptr if it has no open stream.
  const AgentReport* find(const core::AgentId& agent) const { return share(agent).get(); }
  std::shared_ptr<const AgentReport> share(const core::AgentId& agent) const {
    const auto it = reports_.find(agent);
    return it == reports_.end() ? nullptr : it->second;
  }

 private:
  friend class AgentReports;
  std::map<core::AgentId, std::shared_ptr<const AgentReport>> reports_;
};

class AgentReports {
 public:
  void subscribed(core::Stream stream, const mesos::internal::AgentCall& call,
                  const ports::Address& peer);
  void registered(core::Stream stream, const core::AgentId& agent);
  void heard(core::Stream stream, const mesos::internal::AgentCall& call);
  void closed(core::Stream stream);
  // Rights are on, and several teams have them.
  void set_teams(bool has_teams);

  // nullptr if it has no open stream.
  const AgentReport* find(const core::AgentId& agent) const;
  // Its open stream; 0 if it has none.
  core::Stream stream_of(const core::AgentId& agent) const;
  // nullptr if there is none.
  const AgentReport* any_outdated() const;
  // For other Lanes.
  std::shared_ptr<const Reports> now();

 private:
  struct Kept {
    std::shared_ptr<AgentReport> report = std::make_shared<AgentReport>();
    bool is_shared = false;  // it may not change any more
  };
  AgentReport& change(Kept& kept);

  std::map<core::Stream, Kept> reports_;
  std::map<core::AgentId, core::Stream> streams_;
  bool has_teams_ = false;
  std::shared_ptr<const Reports> now_;  // until one changes
};

}  // namespace synod::master
