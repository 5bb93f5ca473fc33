// The keys of a project that Synod ignores or rejects.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/node.h"

namespace synod::compose {

// The only one of a network's `driver_opts` that is honored.
inline constexpr char mtu_option[] = "com.docker.network.driver.mtu";

struct Verdicts {
  std::set<std::string> ignored;      // "logging.options"
  std::vector<std::string> rejected;  // messages

  void reject(const Node& node, const std::string& path, const std::string& why) {
    rejected.push_back(fault(node, path, why).message);
  }
};

// Those that the table of keys.h marks so, unless they are false or empty, and values of networks
// and volumes that cannot be honored. The translation adds those of services.
Verdicts judge_keys(const Node& model);

// "logging.options" of "services.*.logging.options".
std::string short_key(std::string_view pattern);

}  // namespace synod::compose
