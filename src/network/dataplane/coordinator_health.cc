#include "network/dataplane/coordinator_health.h"

#include <algorithm>

namespace synod::dataplane {
namespace {

// The client gives up after two thirds of it.
constexpr Duration health_session_timeout = Duration::seconds(3);
// After an election, sessions return within the client's longest pause of each other.
constexpr Duration coordinator_steady_after = Duration::seconds(1);
// Sooner than an isolated coordinator cancels the watches that require a leader.
constexpr Duration coordinator_failed_after = Duration::millis(500);

}  // namespace

std::vector<ports::HostPort> usable_coordinators(const std::vector<CoordinatorState>& all) {
  const bool any_serves = std::ranges::any_of(all, &CoordinatorState::serves);
  std::vector<ports::HostPort> usable;
  for (const CoordinatorState& one : all) {
    if (one.serves || !any_serves) {
      usable.push_back(one.server);
    }
  }
  return usable;
}

std::vector<ports::HostPort> failed_coordinators(const std::vector<CoordinatorState>& all,
                                                 Instant now) {
  bool any_serves = false;
  std::vector<ports::HostPort> failed;
  for (const CoordinatorState& one : all) {
    any_serves |= one.serves && now - one.since >= coordinator_steady_after;
    if (!one.serves && now - one.since >= coordinator_failed_after) {
      failed.push_back(one.server);
    }
  }
  return any_serves ? failed : std::vector<ports::HostPort>();
}

std::vector<CoordinatorState> CoordinatorHealth::poll() {
  using zkclient::State;
  std::vector<Probe> before = std::exchange(probes_, {});
  std::vector<CoordinatorState> states;
  for (const ports::HostPort& server : zkclient::member_servers(connect_)) {
    const auto known = std::ranges::find_if(
        before, [&server](const Probe& one) { return one.state.server == server; });
    Probe& probe = probes_.emplace_back(
        known != before.end() ? std::move(*known) : Probe{{server, false, lane_.now()}, nullptr});
    const State state = probe.session != nullptr ? probe.session->state() : State::closed;
    // Never the same session again: a restored ensemble would refuse it for ever.
    if (state != State::connecting && state != State::connected) {
      zkclient::ClientOptions options;
      options.connect.servers = {server};
      options.connect.tls = connect_.tls;
      options.connect.checks_hosts = connect_.checks_hosts;
      options.session_timeout = health_session_timeout;
      probe.session =
          std::make_unique<zkclient::Client>(lane_, network_, std::move(options), [](State) {});
    }
    const bool serves = state == State::connected;
    if (serves != probe.state.serves) {
      probe.state = {server, serves, lane_.now()};
    }
    states.push_back(probe.state);
  }
  return states;
}

}  // namespace synod::dataplane
