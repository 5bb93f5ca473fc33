// Resets the connections to an instance whose machine is lost. Their callers would wait for many
// minutes otherwise, because the proxy answers their keepalive probes.
//
// Only an instance that has left the table is judged: not one that is draining or unhealthy, and
// none while no scheduler changes the table. Most leave because their task has ended, and what it
// sent last must still be delivered. So it counts as lost only if its port does not even refuse a
// connection, or once its agent has left the table as well.
//
// Connections to an app's former primary are reset too.
//
// Threads  Confined to its Lane.
// Cost     Four times a second, a lookup for each instance that has connections.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "network/proxy/dialer.h"

namespace synod::proxy {

// Whether a dial or a connection ended so because the peer's machine does not answer.
inline bool is_loss(const Error& reason) {
  return reason.code == ErrorCode::unreachable || reason.code == ErrorCode::timed_out;
}

class LossWatch {
  struct Watched;

 public:
  // The stream is watched while this exists. It may outlive the LossWatch, but not the stream.
  class Registration {
   public:
    Registration(std::shared_ptr<Watched> watched, ports::Stream& stream);
    ~Registration();
    Registration(const Registration&) = delete;
    Registration& operator=(const Registration&) = delete;

   private:
    std::shared_ptr<Watched> watched_;
    ports::Stream& stream_;
  };

  explicit LossWatch(const Cluster& cluster) : cluster_(cluster) {}
  ~LossWatch();
  LossWatch(const LossWatch&) = delete;
  LossWatch& operator=(const LossWatch&) = delete;

  // `stream` is attached and leads to `instance`. It also gets TCP keepalive, for losses that the
  // cluster does not see.
  std::unique_ptr<Registration> watch(const std::string& app, const names::core::Instance& instance,
                                      ports::Stream& stream);

 private:
  struct Watched {
    std::string app;
    std::string agent_name;  // in the table: "h1.agent"
    ports::Address address;
    std::set<ports::Stream*> streams;
    std::unique_ptr<ports::Dial> probe;  // since it has left the table
    bool had_agent = false;              // tables that follow only some names have no agents
    bool is_silent = false;
  };

  void schedule_tick();
  void tick();
  void judge(const std::string& id, Watched& watched);
  bool has_agent(const Watched& watched) const;

  const Cluster cluster_;
  std::map<std::string, std::shared_ptr<Watched>> watched_;  // by instance
  ports::TimerId timer_;
};

}  // namespace synod::proxy
