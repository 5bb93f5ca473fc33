// Routes that only the leading app scheduler serves. The others redirect to it.
#pragma once

#include <functional>
#include <string>

#include "platform/http/router.h"

namespace synod::operations {

struct Leader {
  bool leads = false;  // this process
  std::string leader;  // host:port; empty if nobody is known
  std::string scheme;  // "http://"
};
using FindLeader = std::function<Leader()>;

// The answer of a process that does not lead: a redirect, or 503.
http::Response refer_to_leader(const Leader& leader, const http::Request& request);
http::Handler leader_route(FindLeader find, http::Handler handler);

}  // namespace synod::operations
