// The namespaces' quotas of znodes and keys, as `quota`, `status` and `doctor` show them.
#pragma once

#include <string>
#include <vector>

#include "platform/json/value.h"
#include "server/session/session.h"

namespace synod::cli {

// Of /synod/v1/rights/quotas; null if the master does not answer it.
json::Value read_state_quotas(Session& session, const Target& target, bool is_fresh = false);

// "1.5 MB"
std::string state_size_in_words(const json::Value& bytes);

struct NearQuota {
  std::string text;
  std::string advice;
};
// Above 80% of a quota; without one, above half of the whole store.
std::vector<NearQuota> near_state_quotas(const json::Value& quotas);

}  // namespace synod::cli
