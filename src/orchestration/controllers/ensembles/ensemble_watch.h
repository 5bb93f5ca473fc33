// Asks the members of one managed ensemble how they are and who votes, and changes the latter.
//
// Threads  Confined to its Lane.
// Memory   Not to be destroyed from within a callback of its own.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "coordination/zkclient/client.h"
#include "coordination/zkclient/four_letter.h"
#include "orchestration/controllers/ensembles/core/types.h"

namespace synod::services {

class EnsembleWatch {
 public:
  EnsembleWatch(ports::Lane& lane, ports::Network& network) : lane_(lane), network_(network) {}

  // Fills in `report`, `silent` and `membership` of the view. `done` comes on a later turn, within
  // a second or two.
  void look(const ensembles::Ensemble& ensemble, ensembles::View view,
            std::function<void(const ensembles::View&)> done);
  // One look without an answer may only have asked a member that has just failed.
  bool doubts_quorum() const { return looks_without_quorum_ == 1; }
  // The next look shows the outcome. `done`: with what went wrong, or "".
  void reconfigure(const ensembles::Ensemble& ensemble, const ensembles::Membership& from,
                   const std::set<ensembles::MemberId>& voters,
                   std::function<void(const std::string&)> done);

 private:
  void connect(const ensembles::Ensemble& ensemble);
  void ask(ensembles::MemberId id, const ports::HostPort& at);
  void read_membership();
  void take_report(ensembles::MemberId id, const std::string& text);
  void answered();
  void finish();

  ports::Lane& lane_;
  ports::Network& network_;
  std::vector<ports::HostPort> servers_;  // of the client
  std::unique_ptr<zkclient::Client> client_;
  std::unique_ptr<zkclient::Client> super_client_;  // during a reconfiguration
  std::vector<std::unique_ptr<zkclient::FourLetterWord>> questions_;
  std::size_t open_ = 0;
  ensembles::View view_;
  std::function<void(const ensembles::View&)> done_;
  std::map<ensembles::MemberId, Instant> heard_;  // last, or when it was first asked
  // A member has caught up if it has applied what the best had applied at the look before.
  std::optional<std::int64_t> applied_before_;
  std::optional<std::int64_t> applied_;
  std::set<ensembles::MemberId> silent_;  // at the last look
  std::set<ensembles::MemberId> serving_;
  bool was_connected_ = false;  // the client, when the last look began
  int reconfigure_timeouts_ = 0;
  int looks_without_quorum_ = 0;
  std::uint64_t looks_ = 0;
  ports::Scope look_scope_;
  ports::Scope scope_;
};

}  // namespace synod::services
