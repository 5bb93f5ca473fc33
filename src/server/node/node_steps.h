// Carries out the steps of drains and removals, and remembers which have succeeded.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "orchestration/controllers/nodes/core/records.h"
#include "platform/ports/scope.h"
#include "server/node/cluster_ca.h"

namespace synod::cli {

class NodeSteps {
 public:
  // `ca`: nullptr without TLS. `progress` is called when a step has succeeded or was refused.
  NodeSteps(const master::ExtensionHost& host, std::shared_ptr<ClusterCa> ca,
            std::function<void()> progress)
      : host_(host), ca_(std::move(ca)), progress_(std::move(progress)) {}

  // Does nothing while an attempt is under way.
  void carry_out(const std::string& key, const nodes::Operation& operation,
                 const master::Picture& picture);
  // Also forgets what no operation needs any more.
  std::set<std::string> confirmed(const nodes::Records& records);
  // Operations that the master will never carry out.
  std::set<std::string> take_refused() { return std::exchange(refused_, {}); }

  // What the operation waits for, or why it has ended early; empty if nothing is known.
  std::string note_of(const std::string& key) const;
  // Paths of the apps that the operation moves.
  std::set<std::string> moving(const std::string& key) const;
  const std::map<std::string, std::string>& refusals() const { return refusals_; }

 private:
  struct Attempt {
    nodes::Operation operation;
    bool is_running = false;
    bool has_succeeded = false;
    Instant not_before = {};
    std::optional<std::set<std::string>> moving = {};  // apps, by path
    std::string note = {};
    std::shared_ptr<ports::Scope> scope = std::make_shared<ports::Scope>();
  };

  void obey(const std::string& key, master::core::EventBody order);
  void move_apps(const std::string& key, const master::Picture& picture);
  void forget(const std::string& key);
  void end(const std::string& key, const Status& outcome);

  const master::ExtensionHost host_;
  const std::shared_ptr<ClusterCa> ca_;
  const std::function<void()> progress_;
  std::map<std::string, Attempt> attempts_;
  std::set<std::string> refused_;
  std::map<std::string, std::string> refusals_;
};

}  // namespace synod::cli
