// Checks a request against the facts, and makes an operation of it. Nothing is stopped for one that
// could be known to fail.
//
// Errors  invalid_argument also where the caller's consent is missing.
// Purity  Functions of their arguments.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/volumes/facts.h"
#include "orchestration/controllers/volumes/operation_json.h"
#include "platform/access/limits.h"

namespace synod::services::volume_ops {

struct Request {
  Kind kind = Kind::backup;
  std::optional<std::uint32_t> instance;  // else all
  std::string agent_id;
  std::string volume;  // of an import
  std::string place;
  bool is_live = false;
  bool has_consent = false;
  bool force = false;
  std::set<std::string> hidden_apps;  // from its caller
  json::Value manifest;               // of a restore
  bool is_restricted = false;
  std::optional<access::Walls> limits;  // of the place's tasks, with access control on
};

struct Situation {
  Request request;
  StatefulApp app;                // without a name for an import that no app mounts
  std::vector<StatefulApp> apps;  // all
  Facts facts;
};

// The instances that it is about, each with the agent that has its volumes afterwards. An empty
// agent is for the scheduler's placement to choose, except in a removal.
Result<std::vector<Site>> choose_sites(const Situation& situation);
// Precondition: the facts have the volumes of the agents of these sites, and of the app's homes.
Result<Operation> plan(const Situation& situation, const std::vector<Site>& sites, bool suspends);

}  // namespace synod::services::volume_ops
