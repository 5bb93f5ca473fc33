// What the agent serves over HTTP to operators and tools.
//
// Source   Mesos 1.11, slave/http.cpp (their shapes); docs/formats/agent-http.md (ours).
// Threads  Confined to the main Lane; file contents are read on the journal Lane.
#pragma once

#include "orchestration/agent/core/core.h"
#include "orchestration/agent/fence.h"
#include "orchestration/agent/history.h"
#include "orchestration/agent/operator_api.h"
#include "platform/http/audit.h"
#include "platform/http/router.h"
#include "platform/json/value.h"

namespace synod::agent {

class Node;
class PullApi;
class ReplicaApi;
class VolumeApi;

class Views {
 public:
  explicit Views(Node& node);

  // Every request of the agent's port.
  const http::Router& routes() const { return router_; }
  OperatorApi& operators() { return operators_; }

 private:
  static access::Rules rules_of(const Node& node);
  http::Audit::Options audit_options(const Node& node) const;
  Result<access::Pass, http::Response> judge(const http::Request& request,
                                             const access::Need& need) const;
  bool is_about(const access::AtTask& at, const http::Request& request) const;
  // What --acls leave of it.
  Result<access::Pass, http::Response> fence(Result<access::Pass, http::Response> verdict,
                                             const http::Request& request) const;
  void add_routes();
  void add_volume_routes();
  void add_pull_routes();
  void add_label_route();
  // A master has checked its own callers.
  std::optional<std::string> refuse_all_but_owners(const http::Request& request) const;
  json::Value state(const Fence& fence) const;
  json::Value executor_json(const core::ExecutorSpec& spec,
                            const core::ContainerId& container) const;
  json::Value executor_state(const Fence& fence, const core::Executor& executor) const;
  json::Value ended_tasks(const Fence& fence, const History::PastExecutor& executor) const;
  json::Value ended_executors(const Fence& fence, const std::string& framework) const;
  // views_metrics.cc
  json::Value metrics() const;
  http::Response prometheus_metrics(const http::Request& request) const;

  json::Value containers(const Fence& fence) const;
  // `only`: of what runs here that executor's tasks.
  json::Value agent(const Fence& fence, const std::optional<access::AtTask>& only) const;
  void logs(const http::Request& request, http::Responder responder);
  void runs(const http::Request& request, http::Responder responder);
  void processes(const http::Request& request, http::Responder responder);
  // What the request's `path` names; nullopt: it was answered why not.
  std::optional<SandboxPath> open_path(const http::Request& request,
                                       http::Responder& responder) const;
  void files_read(const http::Request& request, http::Responder responder);
  void files_browse(const http::Request& request, http::Responder responder);
  void files_download(const http::Request& request, http::Responder responder);

  Node& node_;
  const access::Rules rules_;
  OperatorApi operators_;
  http::Audit audit_;
  http::Router router_;
  std::shared_ptr<VolumeApi> volumes_;
  std::shared_ptr<ReplicaApi> replicas_;
  std::shared_ptr<PullApi> pulls_;
  std::shared_ptr<void> also_served_;  // Options::also_serves
};

}  // namespace synod::agent
