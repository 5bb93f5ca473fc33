// A framework's side of the v1 scheduler API, as the callbacks and calls of the old driver.
//
// The messages within calls and events pass as bytes: only what is around them is made here.
//
// Source      Mesos 1.11, src/sched/sched.cpp and docs/scheduler-http-api.md.
// Invariants  C1 a task whose launch cannot have reached a master is told to be lost; about all
//                others the next master is asked.
//             C2 an update is acknowledged after statusUpdate() has returned, and before whatever
//                that called.
// Threads     Confined to its Lane.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/jvm/driver.h"
#include "orchestration/jvm/leader.h"
#include "orchestration/jvm/live_tasks.h"
#include "orchestration/jvm/own_cluster.h"
#include "orchestration/mesosclient/subscription.h"
#include "platform/base/backoff.h"

namespace synod::jvm {

struct SchedulerSettings {
  Master master;
  Bytes framework;  // FrameworkInfo
  std::vector<std::string> suppressed_roles;
  bool acknowledges = true;   // by itself, after statusUpdate()
  std::string authorization;  // the HTTP field; empty: none
  ports::Tls tls;
  std::optional<OwnCluster>
      cluster;  // its masters stand in for `master`, its token for no `authorization`
};

// Calls of the v1 API by their numbers.
enum class SchedulerCall {
  subscribe = 1,
  teardown = 2,
  accept = 3,
  decline = 4,
  revive = 5,
  kill = 6,
  acknowledge = 8,
  reconcile = 9,
  message = 10,
  request = 11,
  suppress = 12,
  update_framework = 17,
};

class SchedulerSession final : public Session {
 public:
  SchedulerSession(ports::Lane& lane, ports::Network& network, SchedulerSettings settings,
                   Driver& driver);
  ~SchedulerSession() override;

  void start() override;
  void end(bool for_good, std::function<void()> ended) override;

  // `body` is the message of that call; what cannot be said now is dropped, but for launches,
  // whose tasks are lost.
  void call(SchedulerCall type, Bytes body);
  // Of these roles; of all if there are none. Remembered while there is no master.
  void revive(const std::vector<std::string>& roles);
  void suppress(const std::vector<std::string>& roles);
  // `constraints`: OfferConstraints; empty: none.
  void update_framework(Bytes framework, const std::vector<std::string>& suppressed,
                        Bytes constraints);

 private:
  void set_leader(const ports::HostPort& leader);
  void subscribe(const ports::HostPort& to);
  void on_event(ByteView event);
  void on_subscribed(ByteView subscribed);
  // Those on that agent (an AgentID), or all.
  void ask_about_tasks(std::optional<ByteView> agent);
  void on_update(const Bytes& status);
  void on_failure(ByteView failure);
  void on_ended(const mesosclient::Ending& ending);
  void retry();
  void try_next_master();
  void post(SchedulerCall type, Bytes body);
  void on_accept_posted(ByteView accept, mesosclient::Outcome outcome, const std::string& why);
  // Tells of each task that an ACCEPT wanted to launch.
  void tell_launches(ByteView accept, int state, int reason, const std::string& why);
  void say_goodbye();
  void finish();
  static Bytes roles_call(const std::set<std::string>& roles);
  std::set<std::string> own_roles() const;

  ports::Lane& lane_;
  SchedulerSettings settings_;
  Driver& driver_;
  std::set<std::string> suppressed_;
  std::set<std::string> revived_;  // while there was no master
  Bytes constraints_;
  Bytes framework_id_;  // a FrameworkID; empty before the first subscription of a new framework
  bool was_registered_ = false;
  bool is_subscribed_ = false;
  LiveTasks tasks_;
  bool is_gone_ = false;  // the master has said that the framework is no more
  ports::Network& network_;
  std::unique_ptr<LeaderWatch> watch_;
  mesosclient::Subscription subscription_;
  std::optional<ports::HostPort> leader_;
  std::optional<ports::HostPort> former_;  // who led before
  bool was_redirected_ = false;
  std::size_t masters_tried_ = 0;  // of settings_.cluster
  Backoff backoff_;
  ports::TimerId retry_timer_;
  std::vector<std::function<void()>> ended_;  // whom to tell of the end
  bool is_ending_ = false;
  bool for_good_ = false;
  ports::TimerId end_timer_;
  ports::Scope scope_;
};

}  // namespace synod::jvm
