// The machines that offer room: on which of them starts came to nothing of late, and which port of
// each is next.
//
// An app avoids a machine on which it has just failed, for longer each time. One on which several
// apps could not even begin is avoided by all, until something begins there. What is avoided is not
// excluded: where nothing else has room it is taken all the same (placement.cc). The next leader
// begins without any of this.
//
// Purity   Same calls, same answers.
// Memory   An entry for each machine that offered something, and for each app that failed there.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/core/types.h"

namespace synod::services::core {

class Machines {
 public:
  void offered(const Offer& offer);
  void lost(const std::string& agent) {
    machines_.erase(agent);
    blamed_.erase(agent);
  }

  // What the app ran there failed, or could not even begin.
  void failed(const std::string& agent, const std::string& app, bool had_begun, Instant now);
  // It runs there.
  void began(const std::string& agent, const std::string& app);
  // It has run there for long enough.
  void recovered(const std::string& agent, const std::string& app);

  bool avoids(const std::string& app, const std::string& agent, Instant now) const;
  // It avoids that one, because what it launched there could not even begin.
  bool cannot_begin(const std::string& app, const std::string& agent, Instant now) const;
  // The names of those that it avoids.
  std::vector<std::string> avoided(const std::string& app, Instant now) const;
  // Whether one is known that the app does not avoid.
  bool has_other(const std::string& app, Instant now) const;

  // "" if it has none, or has not been offered.
  std::string zone_of(const std::string& agent) const;
  bool has_zones() const { return has_zones_; }

  // Ports are given out in turn, from here on upwards: one that was given up rests, and one that a
  // stranger holds is not tried again and again.
  std::uint32_t next_port(const std::string& agent) const;
  void set_next_port(const std::string& agent, std::uint32_t port);

 private:
  struct Failure {
    Instant at;
    Duration avoided;  // from then on
    bool had_begun = false;

    Instant until() const { return at + avoided; }
  };
  struct Machine {
    std::string name;
    std::string zone;
    std::map<std::string, Failure> failures;  // by app
    Instant avoided_by_all;                   // until then
    std::uint32_t next_port = 0;
  };

  static bool avoids(const Machine& machine, const std::string& who, Instant now);

  std::map<std::string, Machine> machines_;  // by the agent's id
  std::set<std::string> blamed_;             // those on which something ever failed
  bool has_zones_ = false;
};

}  // namespace synod::services::core
