// "A quorum is never given up voluntarily", judged by the stored record and the servers' own logs:
//
//   Q1 a restart is ordered only if every other voter has lived since the step before
//   Q2 a server gets a vote only if it has lived since the change was proposed
//   Q3 no voter's data is given up for deletion
//   Q4 an agent stops a voter only if the record says that it restarts
//
// A fault after a decision is nobody's mistake, hence "has lived since".
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/ensembles/core/types.h"
#include "sim/ensembles/room.h"

namespace synod::sim::ensembles {

class Judge {
 public:
  using Processes = std::function<std::vector<SimProcess*>(const std::string& name)>;

  Judge(const World& world, Processes processes)
      : world_(world), processes_(std::move(processes)) {}

  // At least every look_interval, and before each fault. True if the record or the voters changed.
  bool look();
  static constexpr Duration look_interval = Duration::millis(5);
  void on_terminated(const SimProcess& member);

  const std::optional<services::ensembles::Ensemble>& record() const { return record_; }
  const std::set<std::uint32_t>& voters() const { return voters_; }
  const std::vector<std::string>& findings() const { return findings_; }
  std::string summary() const;

 private:
  bool read_voters(const std::vector<SimProcess*>& servers);
  bool read_record(const std::vector<SimProcess*>& servers);
  bool has_lived_since(std::uint32_t id, Instant since) const;
  void find(const std::string& what);

  const World& world_;
  const Processes processes_;
  std::optional<services::ensembles::Ensemble> record_;
  std::int64_t record_zxid_ = 0;
  Instant record_at_;
  Instant proposed_at_;
  std::set<std::uint32_t> voters_;
  std::uint64_t voters_slot_ = 0;
  std::map<std::uint32_t, Instant> lived_;  // last
  int steps_ = 0;
  int restarts_ = 0;
  int changes_ = 0;
  std::vector<std::string> findings_;
};

}  // namespace synod::sim::ensembles
