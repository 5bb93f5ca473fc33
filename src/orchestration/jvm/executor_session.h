// An executor's side of the v1 executor API, as the callbacks and calls of the old driver.
//
// Source      Mesos 1.11, src/exec/exec.cpp and docs/executor-http-api.md.
// Invariants  E1 an update is kept until the agent acknowledges it, and sent again with each
//                subscription; so is a task until one of its updates is acknowledged.
// Threads     Confined to its Lane.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "orchestration/jvm/driver.h"
#include "orchestration/mesosclient/subscription.h"
#include "platform/base/backoff.h"
#include "platform/base/result.h"

namespace synod::jvm {

struct ExecutorSettings {
  std::string framework_id;
  std::string executor_id;
  std::string agent_id;
  std::string agent;          // host:port
  std::string endpoint_file;  // holds the present one of an agent that may come back elsewhere
  std::string authorization;  // the HTTP field; empty: none
  bool outlives_agent = false;
  Duration recovery_timeout = Duration::seconds(15 * 60);
  Duration backoff_max = Duration::seconds(2);
  Duration shutdown_grace = Duration::seconds(5);
};

// What the agent put into the environment. invalid_argument names what is missing.
Result<ExecutorSettings> executor_settings(const std::map<std::string, std::string>& environment);

class ExecutorSession final : public Session {
 public:
  ExecutorSession(ports::Lane& lane, ports::Network& network, ExecutorSettings settings,
                  Driver& driver);
  ~ExecutorSession() override;

  void start() override;
  void end(bool for_good, std::function<void()> ended) override;

  // Completes the status as agents want it.
  void send_update(Bytes status);
  void send_message(ByteView data);

 private:
  struct Update {
    std::string uuid;
    Bytes body;            // a Call.Update
    bool carried = false;  // the present SUBSCRIBE names it
  };

  void subscribe();
  void on_event(ByteView event);
  void on_subscribed(ByteView subscribed);
  void on_acknowledged(ByteView acknowledged);
  void on_ended(const mesosclient::Ending& ending);
  void shut_down();
  void post(int type, int field, ByteView body);
  void finish();
  Bytes call_of(int type, int field, ByteView body) const;

  ports::Lane& lane_;
  const ExecutorSettings settings_;
  Driver& driver_;
  mesosclient::Subscription subscription_;
  std::map<std::string, Bytes> tasks_;  // by their ids
  std::deque<Update> updates_;
  bool was_registered_ = false;
  bool is_subscribed_ = false;
  bool is_shut_down_ = false;
  Instant away_since_;
  Backoff backoff_;
  ports::TimerId retry_timer_;
  std::vector<std::function<void()>> ended_;
  ports::TimerId end_timer_;
  ports::Scope scope_;
};

}  // namespace synod::jvm
