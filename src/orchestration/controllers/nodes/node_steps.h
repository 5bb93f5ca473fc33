// The actions of each step of a drain or removal, and what their outcomes mean.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/cluster_ca.h"
#include "orchestration/controllers/nodes/core/records.h"
#include "orchestration/controllers/nodes/peer_check.h"
#include "orchestration/operations/controller.h"

namespace synod::nodes {

// How far some actions are that follow each other.
struct Sequence {
  std::vector<operations::Action> actions;  // those that have succeeded, and the next
  bool is_done = false;
  std::string note;              // what it waits for
  std::string refusal;           // why it will never be done
  std::set<std::string> moving;  // paths of the apps that it moves
};

struct StepContext {
  const master::ExtensionHost& host;  // outlives the actions
  ClusterCa* ca;                      // too; nullptr without TLS
  PeerCheck& peers;                   // too
  const master::Picture& picture;
  const operations::Outcomes& outcomes;
};

// What must hold before the operation's current step.
Sequence checks_of(const Operation& operation, const StepContext& context);
Sequence step_of(const Operation& operation, const StepContext& context);

// `done` gets why the agent must stay; empty if no data exists only there. With `awaits_switch`,
// it gets the error `busy` until the agent has no primary copy of a replicated volume.
void check_data(const master::ExtensionHost& host, const std::string& agent,
                const operations::Action::Done& done, bool awaits_switch = false);
// The same for replicated volumes alone.
void check_copies(const master::ExtensionHost& host, const std::string& agent,
                  const operations::Action::Done& done);

}  // namespace synod::nodes
