// The connections to instances.
//
// A kept connection does not show that its machine has died. So when requests on such connections
// get no byte for a while, the Pool dials the instance; if that is not answered either, the
// instance is ejected and its connections are not used again.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "network/proxy/dialer.h"
#include "network/proxy/upstream.h"

namespace synod::proxy {

class Context;
class Http1Upstream;
class Http2Upstream;

class BackendConnection : public Disposable {
 public:
  // `is_unwanted`: it takes no more requests.
  virtual void tick(Instant now, bool is_unwanted) = 0;
};

// One port of one instance.
struct Backend {
  std::string app;
  std::string instance;
  ports::Address address;
  std::unordered_map<BackendConnection*, std::unique_ptr<BackendConnection>> connections;
  std::map<std::string, std::vector<Http1Upstream*>> idle;  // by owner, the latest last
  std::vector<Http2Upstream*> multiplexed;
  std::optional<Instant> unanswered_since;
  // How soon it has closed an idle connection, if that was early; forgotten after a while.
  // Zero: no kept connection is safe.
  std::optional<Duration> closes_after;
  Instant closed_early_at;
  std::unique_ptr<ports::Dial> probe;
  bool is_probing = false;
  bool is_silent = false;  // until the next tick
  int silences = 0;        // how often a probe has timed out
};

class Pool {
 public:
  explicit Pool(Context& context) : context_(context) {}

  struct Wanted {
    bool is_http2 = false;
    // HTTP/1: a connection of this owner, or else a shared one if `takes_shared`.
    std::string owner;
    bool takes_shared = false;
    // The request cannot be repeated, so it gets no connection that the instance may be closing.
    bool needs_recent = false;
  };
  // nullptr: there is no such connection.
  Upstream* acquire(const std::string& instance, std::size_t port, const Wanted& wanted,
                    Instant now);
  Upstream& add(const Destination& to, Dialed dialed, bool is_http2);
  void close_idle_of(const std::string& owner);

  // For connections. False: there are too many idle ones.
  bool keep(Backend& backend, const std::string& owner, Http1Upstream& connection);
  void unkeep(Backend& backend, const std::string& owner, Http1Upstream& connection);
  void note_closed_idle(Backend& backend, Instant idle_since);
  // The instance closed a kept connection after a request had arrived, and gave no response.
  void note_dropped_request(Backend& backend, Instant idle_since);
  void drop(Backend& backend, BackendConnection& connection);

  void tick(Instant now);
  bool is_empty() const { return backends_.empty(); }

 private:
  Upstream* take_idle(Backend& backend, const std::string& owner, Instant idle_since_min);
  void tick(Backend& backend, Instant now);
  void probe(Backend& backend);

  Context& context_;
  std::map<std::string, std::map<std::size_t, Backend>> backends_;  // by instance and port
  std::size_t idle_count_ = 0;
};

}  // namespace synod::proxy
