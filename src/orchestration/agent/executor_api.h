// The v1 executor API of the agent: POST /api/v1/executor.
//
// Source   Mesos 1.11: docs/executor-http-api.md; slave/http.cpp (checks and their answers).
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "orchestration/agent/core/core.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace mesos::v1 {
class AgentInfo;
class TaskStatus;
}  // namespace mesos::v1
namespace mesos::v1::executor {
class Call;
class Event;
}  // namespace mesos::v1::executor

namespace synod::agent {

struct ExecutorApiHandler {
  // Steps the core; its effects have been performed when this returns.
  std::function<void(core::EventBody)> step;
  // What SUBSCRIBED tells of us.
  std::function<::mesos::v1::AgentInfo()> agent_info;
  // MESSAGE: bytes for the executor's framework.
  std::function<void(const core::ExecutorKey&, const std::string& data)> on_message;
  // Ours, as others see it.
  std::function<std::string()> address;
  // Whether that executor sent it, by its token; nullptr: nobody asks.
  std::function<bool(const core::ExecutorKey&, const http::Request&)> is_from = nullptr;
  // Its answer leads to renew_leases().
  std::function<void()> ask_master = [] {};
};

class ExecutorApi {
 public:
  ExecutorApi(ports::Lane& lane, const core::Core& core, ExecutorApiHandler handler);
  ~ExecutorApi();
  ExecutorApi(const ExecutorApi&) = delete;
  ExecutorApi& operator=(const ExecutorApi&) = delete;

  void handle(http::Request request, http::Responder responder);
  // Performs what the core says to an executor.
  void perform(const core::ToExecutor& effect);
  // A master has answered what was asked at that time (mesos/lease.h).
  void renew_leases(Instant asked);

 private:
  struct Subscriber;
  struct Attempt;

  void subscribe(const core::ExecutorKey& key, const ::mesos::v1::executor::Call& call,
                 Attempt attempt);
  core::Update update_of(const core::ExecutorKey& key, ::mesos::v1::TaskStatus status) const;
  void accept(const core::ExecutorKey& key);
  void on_closed(const core::ExecutorKey& key, std::uint64_t number);
  void send(const core::ExecutorKey& key, const ::mesos::v1::executor::Event& event);
  void beat();
  bool has_lease(const core::Executor& executor) const;
  void renew_lease(const core::ExecutorKey& key);
  void answer_questions();

  ports::Lane& lane_;
  const core::Core& core_;
  ExecutorApiHandler handler_;
  std::map<core::ExecutorKey, std::unique_ptr<Subscriber>> subscribers_;
  std::unique_ptr<Attempt> attempt_;  // the SUBSCRIBE that the core looks at now
  std::uint64_t subscriptions_ = 0;
  std::set<core::ExecutorKey> leased_;  // of the subscribers
  std::optional<Instant> master_heard_;
  std::map<core::ExecutorKey, Instant> questions_;  // whether there is a master; since when
  ports::Scope question_timer_;
  ports::TimerId heartbeat_;
  ports::Scope scope_;
};

}  // namespace synod::agent
