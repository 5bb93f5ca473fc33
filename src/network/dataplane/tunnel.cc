#include "network/dataplane/tunnel.h"

#include <algorithm>

#include "network/dataplane/overlay.h"

namespace synod::dataplane {
namespace {

// Heals what others have removed.
constexpr Duration tunnel_refresh_interval = Duration::seconds(30);
constexpr Duration tunnel_retry_interval = Duration::seconds(5);
constexpr Duration device_check_interval = Duration::seconds(1);
// Afterwards the address may be that of an ordinary host.
constexpr Duration departed_peer_closed_for = Duration::seconds(3600);

}  // namespace

Tunnel::Tunnel(Host host, names::Directory& directory, TunnelOptions options)
    : host_(std::move(host)),
      directory_(directory),
      options_(std::move(options)),
      departure_at_(host_.lane.now()) {
  directory_.add(*this);
  apply_later(Duration());
  check_timer_ = host_.lane.after(device_check_interval, [this] { check_device(); });
}

Tunnel::~Tunnel() {
  directory_.remove(*this);
  host_.lane.cancel(apply_timer_);
  host_.lane.cancel(check_timer_);
}

void Tunnel::on_change(const names::core::Change& change) {
  if (changes_nodes(change)) {
    apply_later(Duration());
  }
}

void Tunnel::apply_later(Duration delay) {
  is_stale_ = command_ != nullptr;
  if (!is_frozen_ && !is_stale_ && directory_.is_known()) {
    host_.lane.cancel(apply_timer_);
    apply_timer_ = host_.lane.after(delay, [this] { apply(); });
  }
}

void Tunnel::apply() {
  const TunnelPlan before = std::exchange(plan_, plan_tunnel(directory_.table(), options_));
  if (!std::ranges::includes(plan_.encrypted, before.encrypted)) {
    departure_at_ = host_.lane.now();
  }
  if (plan_.encrypted != before.encrypted || plan_.plaintext != before.plaintext) {
    host_.lane.log().info("dataplane", "other machines: {} in the tunnel, {} without it",
                          plan_.encrypted.size(), plan_.plaintext.size());
  }
  const Departed departed = host_.lane.now() - departure_at_ < departed_peer_closed_for
                                ? Departed::stay_unreachable
                                : Departed::are_forgotten;
  host_.planned(plan_);
  std::vector<std::string> argv{"/usr/bin/env"};
  argv.append_range(host_.environment);
  argv.insert(argv.end(), {"/bin/sh", "-s", options_.private_key_file});
  command_ = std::make_unique<Command>(host_.lane, host_.processes, std::move(argv),
                                       tunnel_script(options_, plan_, departed),
                                       [this](const Status& status) { on_applied(status); });
}

void Tunnel::on_applied(const Status& status) {
  command_.reset();
  const std::string failure = status ? "" : status.error().message;
  if (std::exchange(failure_, failure) != failure && !status) {
    host_.lane.log().error("dataplane", "cannot set up the tunnel: {}", failure);
  }
  if (status) {
    host_.applied(plan_);
  }
  apply_later(is_stale_ ? Duration() : status ? tunnel_refresh_interval : tunnel_retry_interval);
}

// wireguard-go takes its device along when it crashes.
void Tunnel::check_device() {
  check_timer_ = host_.lane.after(device_check_interval, [this] { check_device(); });
  if (command_ == nullptr && failure_.empty() &&
      !std::ranges::contains(host_.network.local_addresses(), std::string(tunnel_device_address),
                             &ports::Address::host)) {
    repair();
  }
}

void Tunnel::freeze() {
  is_frozen_ = true;
  command_.reset();
  host_.lane.cancel(apply_timer_);
  host_.lane.cancel(check_timer_);
}

void Tunnel::uninstall(std::function<void()> done) {
  if (is_frozen_) {
    apply_timer_ = host_.lane.after(Duration(), std::move(done));
    return;
  }
  freeze();
  command_ = std::make_unique<Command>(host_.lane, host_.processes,
                                       std::vector<std::string>{"/bin/sh"}, tunnel_removal_script(),
                                       [done = std::move(done)](const Status&) { done(); });
}

}  // namespace synod::dataplane
