// The condition ClockSkew, from the times in the nodes' reports.
//
// Threads  Confined to the Lane of the master's HTTP server.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "orchestration/controllers/nodes/node_controller.h"
#include "orchestration/master/model/extension.h"

namespace synod::duties {

class ClockWatch final : public master::Extension {
 public:
  ClockWatch(ports::Lane& lane, const nodes::Controller& nodes) : lane_(lane), nodes_(nodes) {}

  void note(const std::string& host, WallTime its_time);

  std::vector<Warning> warnings() const override { return {}; }
  std::string metrics() const override { return ""; }
  std::vector<master::Problem> problems() const override;

 private:
  struct Reading {
    Instant at;
    std::int64_t ahead_ms = 0;  // of this master's clock
    bool is_confirmed = false;  // by the one before: a single report may have been held up
  };

  ports::Lane& lane_;
  const nodes::Controller& nodes_;
  std::map<std::string, Reading> readings_;  // by host
};

}  // namespace synod::duties
