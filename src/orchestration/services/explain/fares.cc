#include "orchestration/services/explain/fares.h"

#include <algorithm>

namespace synod::services {
namespace {

constexpr std::size_t versions_max = 32;

}  // namespace

void Fares::begin(std::int64_t at_ms) {
  known_since_ms_ = at_ms;
  apps_.clear();
}

Fares::Fare& Fares::of(const std::string& app, std::int64_t version_ms) {
  std::map<std::int64_t, Fare>& versions = apps_[app];
  Fare& fare = versions[version_ms];
  if (versions.size() > versions_max && versions.begin()->first != version_ms) {
    versions.erase(versions.begin());
  }
  return fare;
}

json::Value Fares::tell(const std::string& app, std::int64_t version_ms, std::int64_t until_ms,
                        bool runs) const {
  if (!known_since_ms_ || (until_ms != 0 && until_ms <= *known_since_ms_)) {
    return {};
  }
  Fare fare;
  if (const auto versions = apps_.find(app); versions != apps_.end()) {
    const auto known = versions->second.find(version_ms);
    fare = known == versions->second.end() ? fare : known->second;
  }
  // Of one that is older than what is known nobody can say that it never ran.
  const bool ran = runs || fare.ran || version_ms < *known_since_ms_;
  return json::Value::object({{"since_at_ms", std::max(version_ms, *known_since_ms_)},
                              {"until_at_ms", until_ms},
                              {"ran", ran},
                              {"failures", fare.failures}});
}

}  // namespace synod::services
