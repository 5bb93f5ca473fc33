// Which app has opened a connection from this machine.
//
// To find that out takes a look at many processes. So it is done on another Lane, a few looks at a
// time, and for at most a twentieth of the time. Connections in between count as those of the last
// caller of the same app that was found: a sample, which is right on the whole.
//
// A program says its app by its environment: that is no proof, and nothing is decided by it.
//
// Threads  Confined to its Lane, but for ports::Callers, which is used on the other one.
// Memory   The last caller of each app that is called.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "platform/ports/callers.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::names::calls {

class CallerFinder {
 public:
  // "shop/cart"; "": no app.
  using Found = std::function<void(const std::string& from)>;

  CallerFinder(ports::Lane& lane, ports::Lane& other, ports::Callers& callers)
      : lane_(lane), other_(other), callers_(callers) {}

  // `found` is called once: at once, or on a later turn.
  void find(const std::string& app, const ports::Address& from, const ports::Address& to,
            const Found& found);
  void forget(const std::string& app) { last_.erase(app); }

 private:
  std::string last_of(const std::string& app) const;

  ports::Lane& lane_;
  ports::Lane& other_;
  ports::Callers& callers_;
  std::map<std::string, std::string> last_;  // by the app that was called
  std::size_t looks_ = 0;                    // under way
  Instant spent_until_;                      // by the looks so far, at their pace
  ports::Scope scope_;
};

}  // namespace synod::names::calls
