// What the cluster stores about its nodes.
//
// Source  docs/formats/node-records.md.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "platform/base/instant.h"

namespace synod::nodes {

// Each node of a managed cluster has one.
struct Machine {
  std::string id = {};     // lasts until its removal; empty before its first agent has registered
  std::string agent = {};  // the id of its latest one
  std::string name = {};
  std::string region = {};
  std::string zone = {};
  std::string subnet = {};  // of its containers; empty without an overlay

  friend bool operator==(const Machine&, const Machine&) = default;
};

// By `synod node promote` and `demote`. The best first.
enum class Preference : std::uint8_t { promoted, automatic, demoted };

// A node that may hold the control plane.
struct Node {
  std::uint32_t number = 0;  // of its coordinator; 0: it is a spare
  bool is_listed = false;    // the ensemble has had a server with that number
  WallTime demoted_at = {};
  Preference preference = Preference::automatic;
  bool has_failed = false;  // its last promotion
  bool is_vacated = false;  // the machine has moved to another address

  friend bool operator==(const Node&, const Node&) = default;
};

// A drain, or a removal, which begins with one.
struct Operation {
  enum class Step : std::uint8_t {
    cordon,
    move_apps,
    stop_tasks,
    leave_ensemble,  // this and the rest: removals only
    stop_servers,
    forget,
  };

  std::string agent = {};  // its id; empty: the node has none
  std::string name = {};
  std::string host = {};         // of a removal that takes a whole machine
  std::string certificate = {};  // to be revoked
  bool removes = false;
  bool now = false;  // apps stop without waiting for their replacements
  std::optional<Duration> grace = {};
  Step step = Step::cordon;
  bool keeps_data = false;   // the removal is refused if an app has data there
  bool force = false;        // apps may go below their minAvailable
  WallTime deadline = {};    // then it stops waiting for apps; 0: never
  WallTime runs_until = {};  // so long it waits for the runs of jobs
  std::string by = {};

  friend bool operator==(const Operation&, const Operation&) = default;
};

struct Records {
  bool is_managed = false;  // `synod join --first --secure` has created the cluster
  std::uint32_t size = 3;   // of the control plane
  Duration replace_after = Duration::seconds(600);
  std::uint32_t voters_max = 0;  // fewer working nodes than that are a loss of redundancy
  std::uint32_t last_number = 0;
  std::map<std::string, Machine> machines;      // by host
  std::map<std::string, Node> nodes;            // by host
  std::map<std::string, Operation> operations;  // by agent, or by host if there is none

  const Operation* removal_of(const std::string& host) const {
    for (const auto& [key, operation] : operations) {
      if (operation.removes && operation.host == host) {
        return &operation;
      }
    }
    return nullptr;
  }

  friend bool operator==(const Records&, const Records&) = default;
};

}  // namespace synod::nodes
