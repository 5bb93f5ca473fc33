// The production checklist of `synod doctor`, as judgements of facts that were gathered.
//
// Source  docs/production.md.
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/json/value.h"
#include "server/session/etcd_usage.h"

namespace synod::cli {

// An agent or a coordinator. What it does not report is absent.
struct ServerFacts {
  std::string name;  // "agent a1"
  std::string version = {};
  std::optional<std::int64_t> descriptors_max = {};
  std::optional<std::int64_t> clock_offset_ms = {};  // from this machine's
  std::int64_t clock_error_ms = 0;
  std::int64_t disk_total_bytes = 0;
  std::int64_t disk_available_bytes = 0;
  bool is_disk_full = false;
  std::string agent_id = {};
  bool is_root = true;  // otherwise an agent runs all tasks as its own user
  std::optional<EtcdUsage> etcd = {};
};

struct DoctorFacts {
  json::Value view;       // /synod/v1/cluster
  json::Value notices;    // as `synod status` gathers them
  bool is_local = false;  // made by `synod up`
  bool masters_use_tls = false;
  bool coordinators_use_tls = false;
  // Only a master was named, and no coordinator answers this client: it may lack a certificate.
  bool coordinators_unseen = false;
  // Of the masters' routes; null if they did not answer.
  json::Value rights;
  json::Value tls;
  json::Value backup;
  json::Value nodes;  // /synod/v1/nodes
  json::Value state_quotas;
  json::Value ingress;
  json::Value frameworks;
  json::Value ensembles;  // of the app scheduler
  json::Value quotas;     // its /synod/v1/quotas
  json::Value loss;       // its /synod/v1/plan/loss
  std::vector<ServerFacts> agents;
  std::vector<ServerFacts> coordinators;
  std::vector<std::string> unanswered;  // what could not be asked, and why
};

struct Finding {
  std::string check;
  std::string text;
  std::string fix;  // empty: the check has passed
};

std::vector<Finding> diagnose(const DoctorFacts& facts);

}  // namespace synod::cli
