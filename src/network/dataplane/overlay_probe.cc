#include "network/dataplane/overlay_probe.h"

#include <fmt/format.h>

#include "network/proxy/loss_watch.h"

namespace synod::dataplane {
namespace {

constexpr Duration overlay_probe_interval = Duration::seconds(3);
constexpr Duration overlay_probe_timeout = Duration::millis(2500);
constexpr std::size_t overlay_probes_at_once = 16;
constexpr int misses_until_broken = 2;
constexpr std::uint16_t probed_port = 53;  // which agents open for containers in a firewall

std::string about_silence(const std::string& machine) {
  return fmt::format(
      "the container overlay does not reach {}; check that UDP port {} is open in both directions",
      machine, overlay_port);
}

}  // namespace

OverlayProbe::OverlayProbe(ports::Lane& lane, ports::Network& network,
                           const names::core::Table& table, const Overlay& overlay)
    : lane_(lane), network_(network), table_(table), overlay_(overlay) {
  tick();
}

void OverlayProbe::begin_round() {
  std::map<std::string, Peer> peers;
  for (const auto& [app, row] : table_.rows()) {
    for (const auto& [id, instance] : row.instances) {
      if (overlay_.reaches(instance)) {
        peers[instance.address].containers.emplace(app, instance.container_address.value_or(""));
      }
    }
  }
  for (auto& [machine, peer] : peers) {
    peer.misses = peers_[machine].misses;
    due_.push_back(machine);
  }
  peers_ = std::move(peers);
}

void OverlayProbe::tick() {
  timer_ = lane_.after(overlay_probe_interval, [this] { tick(); });
  dials_.clear();
  if (due_.empty()) {
    begin_round();
  }
  for (; !due_.empty() && dials_.size() < overlay_probes_at_once; due_.pop_back()) {
    const std::string& machine = due_.back();
    if (!overlay_.peers().contains(machine)) {
      continue;
    }
    const ports::Address end{overlay_.peers().at(machine).at(0), probed_port};
    dials_.push_back(
        network_.dial(lane_, end, {.timeout = overlay_probe_timeout},
                      [this, machine](const Result<std::unique_ptr<ports::Stream>>& stream) {
                        on_probed(machine, stream || !proxy::is_loss(stream.error()));
                      }));
  }
}

void OverlayProbe::on_probed(const std::string& machine, bool has_answered) {
  int& misses = peers_[machine].misses;
  if (has_answered && misses >= misses_until_broken) {
    lane_.log().info("dataplane", "the container overlay reaches {} again", machine);
  }
  misses = has_answered ? 0 : misses + 1;
  if (misses == misses_until_broken) {
    lane_.log().error("dataplane", "{}", about_silence(machine));
  }
}

std::vector<names::PortFailure> OverlayProbe::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  for (const auto& [machine, peer] : peers_) {
    for (const auto& [app, container] : peer.containers) {
      if (peer.misses < misses_until_broken || all.size() == count_max) {
        break;
      }
      all.push_back({app, {container, 0}, about_silence(machine), machine});
    }
  }
  return all;
}

}  // namespace synod::dataplane
