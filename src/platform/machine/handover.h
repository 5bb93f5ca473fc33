// A network whose listening sockets, TCP and UDP, pass from one process to its successor without
// ever closing: no connection is refused and no datagram dropped in between.
//
//   successor: inherit()   receives copies of all sockets; the predecessor keeps serving
//              listen(), open()   take an inherited socket where there is one, and bind otherwise
//              take_over() the predecessor stops accepting; from now on we await a successor
//
// A successor that dies before take_over() changes nothing. Addresses need not be the machine's
// yet.
//
// Source   unix(7), SCM_RIGHTS. The protocol: docs/formats/dataplane.md.
// Threads  Confined to its Lane, which inherit() blocks for a few seconds at most.
// Memory   Outlives its listeners.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "platform/machine/posix/descriptor.h"
#include "platform/machine/watch.h"
#include "platform/ports/datagrams.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"

namespace synod::machine {

class Handover final : public ports::Network, public ports::DatagramNetwork {
 public:
  // `path`: of a Unix socket, in a directory that no other user can enter.
  Handover(ports::Lane& lane, ports::Network& network, std::string path);
  ~Handover() override;

  // False: there is no predecessor. An error: there is one, and it did not send all.
  Result<bool> inherit();
  bool is_inherited(const ports::Address& at) const { return inherited_.contains({at, false}); }
  void close_unclaimed() { inherited_.clear(); }
  // Copies the running process's sockets at these addresses, and leaves it running. They stay open
  // if it crashes; take_over() then offers them to the next one.
  Status keep_copies(const std::set<ports::Address>& addresses);
  // `replaced` is called when a successor has taken over. Our listeners are inert by then; UDP
  // sockets still send for some seconds.
  Status take_over(std::function<void()> replaced);

  // Listeners with TLS, on a Unix socket or on port 0 are ordinary ones.
  Result<std::unique_ptr<ports::Listener>> listen(ports::Lane& lane, const ports::Address& at,
                                                  const ports::ListenOptions& options,
                                                  Accepted accepted) override;
  Result<std::unique_ptr<ports::Datagrams>> open(ports::Lane& lane, const ports::Address& at,
                                                 Received received) override;

  std::unique_ptr<ports::Dial> dial(ports::Lane& lane, const ports::Address& to,
                                    const ports::DialOptions& options, Dialled done) override {
    return network_.dial(lane, to, options, std::move(done));
  }
  void resolve(ports::Lane& lane, const ports::HostPort& endpoint, Resolved done) override {
    network_.resolve(lane, endpoint, std::move(done));
  }
  std::vector<ports::Address> local_addresses() const override {
    return network_.local_addresses();
  }

 private:
  class Socket;

  Result<Descriptor> claim(const ports::Address& at, bool is_udp, int backlog);
  void await_successor();
  void on_successor();
  void on_confirmation();

  ports::Lane& lane_;
  ports::Network& network_;
  const std::string path_;
  std::map<std::pair<ports::Address, bool>, Descriptor> inherited_;  // by address and "is UDP"
  std::set<Socket*> sockets_;
  Descriptor predecessor_;
  Descriptor control_;
  Descriptor successor_;
  Waiter control_waiter_;
  Waiter successor_waiter_;
  std::function<void()> replaced_;
  bool is_replaced_ = false;
  ports::TimerId timer_;
};

}  // namespace synod::machine
