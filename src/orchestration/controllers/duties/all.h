// The duties of a master.
#pragma once

#include <memory>
#include <vector>

#include "orchestration/controllers/duties/clock_watch.h"
#include "orchestration/controllers/duties/duty.h"

namespace synod::duties {

class Duties {
 public:
  // `nodes` then lists their operations, problems and metrics with its own.
  Duties(const master::ExtensionHost& host, const master::Options& options,
         nodes::Controller& nodes);

  // Reports and orders are objects with a member for each duty. A report also has `now_ms`.
  json::Value exchange(const std::string& host, const json::Value& reports);

 private:
  std::vector<std::unique_ptr<Duty>> all_;
  ClockWatch clocks_;
};

}  // namespace synod::duties
