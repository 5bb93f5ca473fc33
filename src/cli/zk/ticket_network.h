// How a user who has logged in reaches the coordinators of a secure cluster: like a task, with a
// ticket from a master in place of the task's identity (docs/decisions/client-apis.md).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/ports/network.h"
#include "server/session/session.h"

namespace synod::cli {

// Each connection that it dials begins with the ticket.
class TicketNetwork final : public ports::Network {
 public:
  // `protocol`: zookeeper or etcd. `path`: a znode or key in the namespace that is wanted.
  TicketNetwork(Session& session, const Target& cluster, std::string protocol,
                const std::string& path);

  // Returns the coordinators that serve, and how to reach them.
  Result<Target> open();
  // For commands that wait: coordinators end a connection when its ticket expires.
  Status renew_if_due();

  std::unique_ptr<ports::Dial> dial(ports::Lane& lane, const ports::Address& to,
                                    const ports::DialOptions& options, Dialled done) override;
  Result<std::unique_ptr<ports::Listener>> listen(ports::Lane& lane, const ports::Address& at,
                                                  const ports::ListenOptions& options,
                                                  Accepted accepted) override {
    return plain_.listen(lane, at, options, std::move(accepted));
  }
  void resolve(ports::Lane& lane, const ports::HostPort& endpoint, Resolved done) override {
    plain_.resolve(lane, endpoint, std::move(done));
  }
  std::vector<ports::Address> local_addresses() const override { return plain_.local_addresses(); }

 private:
  Session& session_;
  ports::Network& plain_;
  const Target& cluster_;
  const std::string protocol_;
  const std::string place_;
  std::string ticket_;
  Instant renew_at_;
};

}  // namespace synod::cli
