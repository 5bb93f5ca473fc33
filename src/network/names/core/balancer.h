// Chooses the instance for the next request or connection, for the ingress and for virtual IPs:
// weighted round robin over the ready instances, in the local zone while it has any. An instance
// that refused a connection is ejected briefly, unless no other is left.
//
// Purity  Pure.
// Memory  A counter for each port of each app that was asked for, and the ejected instances.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "network/names/core/table.h"
#include "platform/base/instant.h"

namespace synod::names::core {

class Balancer {
 public:
  // `zone` empty: none is preferred.
  explicit Balancer(std::string zone = {}) : zone_(std::move(zone)) {}

  // An instance of `row` that has an address and the port with this index, and is not in `tried`.
  // nullptr if there is none, or no row.
  const Instance* next(const Row* row, std::size_t port, const std::set<std::string>& tried,
                       Instant now);
  void eject(const std::string& id, Instant now);
  // The app no longer exists.
  void forget(const std::string& app) { turns_.erase(app); }

 private:
  std::string zone_;
  std::map<std::string, std::map<std::size_t, std::uint64_t>> turns_;  // by app and port
  std::map<std::string, Instant> ejected_until_;                       // by id
};

}  // namespace synod::names::core
