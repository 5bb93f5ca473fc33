// Reasons, as the scheduler of apps and the masters give them, for people.
#pragma once

#include <cstdint>
#include <string>

#include "platform/json/value.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

// "no agent has 9 cpus (...); it would fit on a1 with 1 cpus" of a `why`
// (docs/formats/console.md); "" of none.
std::string reason_in_words(const json::Value& why, std::int64_t now_ms);

// Why the app is in its state, by the scheduler's status: one sentence, and the last log line.
std::string cause_of(const json::Value& app, std::int64_t now_ms);

struct AppsHealth {
  bool ok = true;     // no app is degraded, pending or failed, and the scheduler answers
  std::string lines;  // one for each app that is neither healthy nor stopped, and each ensemble
  json::Value ensembles = json::Value::array();
  json::Value jobs =
      json::Value::array();  // that have failed or are blocked; they leave `ok` alone
};
AppsHealth apps_health(Session& session, const Target& target, const ClusterView& view);

// The master's {"ok", "text", ...}. It is never ok while `apps` is not, of which a master learns a
// moment later.
json::Value cluster_health(const ClusterView& view, const AppsHealth& apps);

// The last one; null unless the app has `autoscale`.
json::Value autoscale_decision(Session& session, const Target& target, const std::string& app);

}  // namespace synod::cli
