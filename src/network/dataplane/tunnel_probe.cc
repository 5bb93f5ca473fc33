#include "network/dataplane/tunnel_probe.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace synod::dataplane {
namespace {

constexpr Duration tunnel_probe_interval = Duration::seconds(3);
constexpr std::size_t tunnel_probes_at_once = 16;
// The last one may still be under way, and WireGuard repeats a lost handshake after 5 s.
constexpr int unanswered_until_broken = 5;
// The kernel cuts it into packets of the device's full size, also with jumbo frames.
constexpr std::size_t large_probe_size = 9000;

}  // namespace

TunnelProbe::TunnelProbe(ports::Lane& lane, ports::DatagramNetwork& datagrams,
                         const TunnelPlan& plan, std::string machine)
    : lane_(lane), datagrams_(datagrams), plan_(plan), machine_(std::move(machine)) {
  tick();
}

bool TunnelProbe::is_probed(const std::string& machine) const {
  return plan_.encrypted.contains(machine) && plan_.names.contains(machine);
}

void TunnelProbe::tick() {
  timer_ = lane_.after(tunnel_probe_interval, [this] { tick(); });
  if (socket_ == nullptr) {
    auto opened = datagrams_.open(lane_, {"0.0.0.0", tunnel_probe_port},
                                  std::bind_front(&TunnelProbe::on_datagram, this));
    if (!opened) {
      return;
    }
    socket_ = *std::move(opened);
  }
  std::erase_if(unanswered_,
                [this](const auto& one) { return !is_probed(one.first) || one.second.large == 0; });
  // Suspects do not wait for their turn.
  std::set<std::string> probed;
  for (auto it = unanswered_.begin();
       it != unanswered_.end() && probed.size() < tunnel_probes_at_once; ++it) {
    probed.insert(it->first);
  }
  if (due_.empty()) {
    due_.assign_range(plan_.encrypted);
  }
  for (std::size_t i = 0; i < tunnel_probes_at_once && !due_.empty(); ++i, due_.pop_back()) {
    if (is_probed(due_.back())) {
      probed.insert(due_.back());
    }
  }
  for (const std::string& machine : probed) {
    Unanswered& count = unanswered_[machine];
    count = {std::min(count.small + 1, unanswered_until_broken),
             std::min(count.large + 1, unanswered_until_broken)};
    socket_->send({machine, tunnel_probe_port}, "?");
    socket_->send({machine, tunnel_probe_port}, Bytes(large_probe_size, '?'));
  }
}

void TunnelProbe::on_datagram(const ports::Address& from, ByteView message) {
  if (message.starts_with('?')) {
    return socket_->send(from, message.size() == 1 ? "s" : "l");
  }
  if (const auto found = unanswered_.find(from.host); found != unanswered_.end()) {
    // After an outage, the large probe's answer is only a moment behind.
    const bool was_silent = found->second.small > 1;
    found->second = {0, message == "l" ? 0 : was_silent ? 1 : found->second.large};
  }
}

std::string TunnelProbe::name_of(const std::string& machine) const {
  const auto found = plan_.names.find(machine);
  return found == plan_.names.end() || found->second == machine
             ? machine
             : fmt::format("{} ({})", found->second, machine);
}

std::vector<names::PortFailure> TunnelProbe::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  for (const auto& [peer, count] : unanswered_) {
    if (count.large < unanswered_until_broken || all.size() == count_max) {
      continue;
    }
    // Both machines use the same words, by which the scheduler pairs their reports.
    const auto [first, second] = std::minmax(machine_, peer);
    const std::string pair = fmt::format("between {} and {}", name_of(first), name_of(second));
    names::PortFailure failure{"", {peer, 0}, "", peer};
    if (count.small == unanswered_until_broken) {
      failure.tunnel = names::tunnel_is_silent;
      failure.reason = fmt::format(
          "the tunnel carries no traffic {}; check that UDP ports {} and {} are open in both "
          "directions",
          pair, tunnel_port, tunnel_probe_port);
    } else if (count.small <= 1) {
      failure.tunnel = names::tunnel_loses_large_packets;
      failure.reason = fmt::format(
          "the tunnel loses full-size packets {}; lower the MTU of their interfaces to that of the "
          "network between them",
          pair);
    } else {
      continue;
    }
    all.push_back(std::move(failure));
  }
  return all;
}

}  // namespace synod::dataplane
