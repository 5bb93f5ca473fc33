// For tests: what apps were, as far as the core asks for it.
#pragma once

#include <map>
#include <string>
#include <variant>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/core/past.h"

namespace synod::services::core {

// Knows which apps there were, as whoever keeps what they were does.
class Remembered : public Past {
 public:
  void hear(const Effect& effect) {
    if (const auto* past = std::get_if<StorePast>(&effect)) {
      times_[past->app].push_back(past->now.at_ms);
    }
  }
  void forget() { times_.clear(); }

  std::vector<std::string> apps_in(const std::string& group) const override {
    return times_.contains(group) ? std::vector<std::string>{group} : std::vector<std::string>();
  }
  std::vector<std::int64_t> times(const std::string& app) const override {
    const auto known = times_.find(app);
    return known == times_.end() ? std::vector<std::int64_t>() : known->second;
  }
  Versions versions(const std::string& app) const override {
    (void)app;
    return {};
  }

 private:
  std::map<std::string, std::vector<std::int64_t>> times_;
};

}  // namespace synod::services::core
