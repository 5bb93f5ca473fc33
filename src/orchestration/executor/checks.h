// A task's check and health check, asked for as long as the task runs.
//
// Source   Mesos 1.11, checks/checker.cpp and health_checker.cpp; mesos.v1.CheckInfo, HealthCheck.
// Threads  Confined to its Lane; callbacks come on later turns.
// Memory   Destroyed on a later turn than that of a callback.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "orchestration/executor/check_rules.h"
#include "orchestration/executor/probe.h"

namespace mesos::v1 {
class CheckInfo;
class CheckStatusInfo;
class CommandInfo;
class HealthCheck;
class TaskInfo;
}  // namespace mesos::v1

namespace synod::executor {

struct CheckHandler {
  // `why` is what the task answered.
  std::function<void(const Health::Verdict&, const std::string& why)> on_health;
  // Another result than the last one.
  std::function<void(const ::mesos::v1::CheckStatusInfo&)> on_check;
  // Only for a task that asks for startup probes: how each probe of its health check failed ("GET /
  // returned 503"), or "" if it passed. Before on_health.
  std::function<void(const std::string& failure)> on_probe = {};
};

// How the task is reached.
struct CheckPlace {
  ports::Lane& lane;
  ports::Network& network;
  std::string address;  // where it listens; empty: on this machine's loopback
  std::function<Ask(const ::mesos::v1::CommandInfo&)> command;
};

class Checks {
 public:
  Checks(const ::mesos::v1::TaskInfo& task, const CheckPlace& place, CheckHandler handler);
  ~Checks();
  Checks(const Checks&) = delete;
  Checks& operator=(const Checks&) = delete;

  // `heard` is told of each pass, and of each failure once there are enough in a row.
  void add_primary_check(const ::mesos::v1::HealthCheck& check, const CheckPlace& place,
                         std::function<void(bool passes)> heard);

 private:
  class Asker;

  struct HealthProbe;

  void heard_health(HealthProbe& probe, const Answer& answer, bool is_startup_probe);
  void heard_check(const Answer& answer);

  ports::Lane& lane_;
  CheckHandler handler_;
  bool reports_probes_ = false;
  std::vector<std::unique_ptr<HealthProbe>> health_;    // healthy is what passes all of them
  std::unique_ptr<::mesos::v1::CheckStatusInfo> none_;  // without a result
  std::optional<int> result_;                           // the last one
  std::unique_ptr<Asker> check_asker_;
  std::unique_ptr<Asker> primary_asker_;
};

// What is said of a check that has no result yet.
::mesos::v1::CheckStatusInfo no_result(const ::mesos::v1::CheckInfo& check);

}  // namespace synod::executor
