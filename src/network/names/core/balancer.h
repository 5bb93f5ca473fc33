// Chooses the instance for the next request or connection, for the ingress and for virtual IPs:
// weighted round robin over the ready instances, in the local zone while it has any. If requests
// wait at the chosen one, or it is an outlier, the least busy of its version takes its turn.
//
// An instance that fails is ejected, unless no other is left. When that time is over, one call at a
// time tries it; each further failure ejects it for longer, and one success restores it.
//
// Purity  Pure.
// Cost    A choice looks at every instance of the app, and allocates nothing.
// Memory  A counter for each port of each app that was asked for, and the ejected instances.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "network/names/core/outliers.h"
#include "network/names/core/table.h"
#include "platform/base/instant.h"

namespace synod::names::core {

// A dial that takes longer is raced by a dial to another instance.
inline constexpr Duration second_dial_after = Duration::millis(250);

enum class DialFailure : std::uint8_t {
  refused,  // costs a caller no time, so it is tried again soon
  silent,   // timed out, unreachable, or overtaken by a later dial
};

class Balancer {
 public:
  // `zone` empty: none is preferred.
  explicit Balancer(std::string zone = {}) : zone_(std::move(zone)) {}

  // An instance of `row` that has an address and the port with this index, and is not in `tried`.
  // nullptr if there is none, or no row.
  const Instance* next(const Row* row, std::size_t port, const std::set<std::string>& tried,
                       Instant now);
  void eject(const std::string& id, Instant now, DialFailure failure = DialFailure::refused);
  // The instance accepted a connection, or responded.
  void restore(const std::string& id) { ejected_.erase(id); }
  bool is_ejected(const std::string& id, Instant now) const;
  // The app no longer exists.
  void forget(const std::string& app) {
    turns_.erase(app);
    outliers_.forget(app);
  }
  Outliers& outliers() { return outliers_; }

 private:
  struct Ejection {
    DialFailure failure = DialFailure::refused;
    Duration length;
    Instant until;
    Instant on_trial_until;  // one call is trying it
  };

  const Instance* least_busy(const Row& row, const Instance& due, Instant now);

  Outliers outliers_;
  std::uint64_t diversions_ = 0;
  std::vector<const Instance*> of_all_zones_;  // reused by next()
  std::string zone_;
  std::map<std::string, std::map<std::size_t, std::uint64_t>> turns_;  // by app and port
  std::map<std::string, Ejection> ejected_;                            // by id
  std::vector<const Instance*> candidates_;                            // reused by next()
};

}  // namespace synod::names::core
