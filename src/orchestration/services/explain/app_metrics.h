// The status of apps as Prometheus metrics, collected one app at a time.
//
// Format   docs/monitoring.md.
// Threads  plain value.
#pragma once

#include <string>

#include "orchestration/services/core/core.h"

namespace synod::services {

class AppMetrics {
 public:
  AppMetrics();

  void add(const core::Core::Entry& entry);
  std::string text() const {
    return desired_ + ready_ + restarts_ + status_ + deployments_ + on_one_node_;
  }

 private:
  // The samples of a metric must be adjacent, so each has a text of its own.
  std::string desired_;
  std::string ready_;
  std::string restarts_;
  std::string status_;
  std::string deployments_;
  std::string on_one_node_;
};

}  // namespace synod::services
