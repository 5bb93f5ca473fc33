// Makes containers reachable from every machine: each machine has a /24 of the overlay's range, and
// a VXLAN device with a route to that of every other agent in the table. The rest of the range
// keeps the routes that it had. The tunnel (tunnel.h) carries its packets.
//
// A machine's MAC address follows from its own address, and so does its subnet unless the table
// names another. If two machines claim a subnet, that is reported, and it stays with the one that
// had it.
//
// Source   RFC 7348; ip-link(8), bridge(8).
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "network/dataplane/command.h"
#include "network/names/core/subnets.h"
#include "network/names/directory.h"

namespace synod::dataplane {

// Not IANA's 4789: our filter would drop the packets of Docker's and Calico's overlays.
inline constexpr int overlay_port = 8487;
inline constexpr std::string_view agent_rows = "@agent/";  // of the table

using Subnets = std::map<std::string, names::core::IpRange>;  // by the address of their machine

struct OverlayPeers {
  Subnets machines;
  std::string conflict;  // one of them, in words
};
// The other agents' machines, one for each subnet. `before`: those that were routed to so far.
OverlayPeers overlay_peers(const names::core::Table& table, const names::core::IpRange& range,
                           const std::string& machine, const names::core::IpRange& own,
                           const Subnets& before);

class Overlay final : public names::DirectoryListener {
 public:
  // Precondition: `machine`, this one's address, has a subnet.
  Overlay(ports::Lane& lane, ports::Processes& processes, names::Directory& directory,
          const names::core::IpRange& range, std::string machine,
          const std::string& assigned_subnet);
  ~Overlay() override;

  const Subnets& peers() const { return peers_; }
  bool reaches(const names::core::Instance& instance) const;
  // Called when reaches() gives other answers, because a machine has come or gone.
  void on_peers_changed(std::function<void()> call) { peers_changed_ = std::move(call); }
  // Leaves the device to a successor.
  void freeze();
  // Removes it, unless frozen. `done` is called on a later turn.
  void uninstall(std::function<void()> done);

  void on_change(const names::core::Change& change) override;
  void on_replaced() override { apply_later(Duration()); }

 private:
  void apply_later(Duration delay);
  void apply();
  void report(const std::string& trouble, std::string* last);

  ports::Lane& lane_;
  ports::Processes& processes_;
  names::Directory& directory_;
  const names::core::IpRange range_;
  const std::string machine_;
  const names::core::IpRange own_;
  Subnets peers_;
  std::map<std::string, Instant> departed_;  // former peers' subnets, and since when
  std::function<void()> peers_changed_;
  std::string conflict_;
  std::string failure_;
  bool is_stale_ = false;
  bool is_frozen_ = false;
  std::unique_ptr<Command> command_;
  ports::TimerId timer_;
};

}  // namespace synod::dataplane
