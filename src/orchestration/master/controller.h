// The half of a master that decides: the core, the registry, the right to lead.
//
// The ApiServer speaks only while it is vouched for, and for short spans only: a master that was
// stopped, or cut off, is silent before anybody else can lead, without having to notice what
// happened to it.
//
// Threads  Confined to its Lane. receive() is called there (through a Sender).
// Memory   Owns the core and the registry.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/master/core/core.h"
#include "orchestration/master/model/messages.h"
#include "orchestration/master/model/options.h"
#include "orchestration/master/registry/registry.h"
#include "orchestration/master/registry/store.h"
#include "platform/ports/lane.h"
#include "platform/ports/outbox.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::master {

// The leader before this one was seen to go.
struct LeaderLoss {
  WallTime at;
  Instant noticed;
};

class Controller {
 public:
  // `fatal`: this process must end, at once; called once.
  Controller(ports::Lane& lane, Store& store, const Options& options, Identity identity,
             ports::Sender<ToApiServer> api_server,
             std::function<void(const std::string& why)> fatal);
  ~Controller();
  Controller(const Controller&) = delete;
  Controller& operator=(const Controller&) = delete;

  void receive(ToController message);

  // ---- what the election says
  // Another leads, or nobody.
  void follow(std::optional<Identity> leader);
  // The coordination service refuses what an election needs.
  void refused(const std::string& why);
  // This master's candidate is the first; its epoch is not raised yet.
  void stand_first();
  // The epoch is raised. `candidate` is the path of its node.
  void lead(const core::Leadership& leadership, const std::string& candidate,
            const std::optional<LeaderLoss>& loss);
  // What became of the leader before: its process ended, or it is only silent.
  void predecessor(bool died);
  // Until then nobody else leads.
  void vouch(Instant until);
  // The right to lead is gone.
  void end(const std::string& why);
  void masters(std::vector<Identity> all);
  void schedulers(std::vector<Server> all);
  // Who leads the schedulers of apps.
  void apps_leader(std::optional<ports::HostPort> leader) {
    say(AppsLeaderStatus{std::move(leader)});
  }

  bool leading() const { return leader_status_.role == LeaderStatus::Role::leading; }
  // nullptr unless it leads.
  const core::Core* core() const { return core_.get(); }

 private:
  void on(Opened message);
  void on(const Closed& message);
  void on(FrameworkCall message);
  void on(AgentCall message);
  void on(OperatorCall message);
  void on(const Explain& message);
  void on(const WantPicture& message);
  void on(const Noticed& message);
  void on(const FollowChanges& message);
  void tell_picture();
  void tell_changes();

  // False if it was refused.
  bool admit_framework(const access::Pass& caller, core::Subscribe* event);
  void tell_standing(core::Stream stream, const core::FrameworkId& framework);
  bool refuse_too_large(const Opened& message);
  void see(const Server& server);
  void make_registry();
  void taken(const std::optional<ReignRecord>& before);
  void begin_failover(const ReignRecord& before, std::size_t agents);
  void step(core::EventBody body);
  void perform(core::Effects effects);
  void perform_own(core::Effect& effect);
  void watch_failover(const core::Effects& effects);
  void chronicle(const core::Effect& effect);
  void happen(const std::string& kind, const std::string& text);
  void wake_at(Instant at);
  void turn_later();

  void say(ToApiServer message);
  void answer(Exchange exchange, int status, std::string body);
  void settle(core::OperationKey operation, int status, const std::string& body);

  ports::Lane& lane_;
  Store& store_;
  const Options& options_;
  Identity identity_;
  ports::Outbox<ToApiServer> api_server_;
  std::function<void(const std::string&)> fatal_;
  bool ended_ = false;

  LeaderStatus leader_status_;
  std::vector<Identity> masters_;
  std::vector<Server> schedulers_;
  std::deque<Server> seen_servers_;  // the latest last
  std::optional<LeaderLoss> loss_;
  bool predecessor_died_ = false;
  Instant elected_at_;
  WallTime elected_wall_;
  std::unique_ptr<Registry> registry_;
  std::unique_ptr<core::Core> core_;
  // What the step under way last asked of the registry, and operators who wait for such an answer.
  std::optional<core::OperationKey> asked_;
  std::map<core::OperationKey, Exchange> operators_;
  std::optional<Failover> failover_;
  Instant failover_start_;
  Statistics statistics_;
  ports::TimerId wake_;
  ports::Turns turns_;
  ports::Scope scope_;
};

}  // namespace synod::master
