#include "orchestration/controllers/upgrade/core/rollout.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace synod::upgrade {
namespace {

void halt(Upgrade& upgrade, std::string why) {
  upgrade.step = Step::halted;
  upgrade.failure = std::move(why);
}

void take_reports(Upgrade& upgrade, const View& view) {
  std::erase_if(upgrade.nodes, [&](const auto& one) { return !view.nodes.contains(one.first); });
  for (auto& [host, node] : upgrade.nodes) {
    const NodeView& seen = view.nodes.at(host);
    const NodeState reported = seen.state.value_or(node.state);
    if (node.state >= NodeState::upgraded) {
      continue;
    }
    if (reported > node.state) {
      node.state = reported;
      node.note = seen.note;
    } else if (reported == NodeState::pending && node.state != NodeState::pending) {
      // For example, the cluster was restored from a backup that was taken meanwhile.
      node.state = NodeState::failed;
      node.note = "it no longer has the package";
    }
    if (node.state == NodeState::failed) {
      halt(upgrade, node.name + ": " + node.note);
    }
  }
}

// Control plane nodes first, and of these the leader last.
std::vector<std::string> hosts_in(const Upgrade& upgrade, const View& view, NodeState state) {
  std::vector<std::string> hosts;
  for (const auto& [host, node] : upgrade.nodes) {
    if (node.state == state) {
      hosts.push_back(host);
    }
  }
  std::ranges::stable_sort(hosts, {}, [&view](const std::string& host) {
    return std::pair(!view.nodes.at(host).is_control_plane, view.nodes.at(host).leads);
  });
  return hosts;
}

std::string health_problem(const Upgrade& upgrade, const View& view) {
  for (const auto& [host, node] : upgrade.nodes) {
    if (node.state <= NodeState::upgraded && !view.nodes.at(host).is_up) {
      return node.name + " is down";
    }
  }
  if (upgrade.is_rollback) {
    return "";
  }
  for (const auto& [key, cause] : view.conditions) {
    if (upgrade.known_conditions && !upgrade.known_conditions->contains(key)) {
      return cause;
    }
  }
  for (const std::string& app : view.unhealthy_apps) {
    if (!upgrade.unhealthy_apps.contains(app)) {
      return "the app " + app + " is not healthy";
    }
  }
  return view.problem;
}

void prepare(Next& next, const View& view) {
  Upgrade& upgrade = next.upgrade;
  const auto pending = hosts_in(upgrade, view, NodeState::pending);
  if (upgrade.step == Step::distribute && pending.empty()) {
    upgrade.step = Step::install;
  } else if (!view.has_package) {
    next.waits_for = "the leading master lacks the package, which `synod cluster upgrade` uploads";
  } else if (upgrade.step == Step::distribute) {
    next.waits_for = upgrade.nodes.at(pending.front()).name + " has not checked the package yet";
  } else if (std::ranges::any_of(upgrade.nodes, [&view](const auto& one) {
               return view.nodes.at(one.first).backup_at > one.second.backup_at;
             })) {
    upgrade.step = Step::distribute;
  } else {
    next.waits_for = "no control plane node has taken a backup yet";
  }
}

void install(Next& next, const View& view, Timers& timers) {
  Upgrade& upgrade = next.upgrade;
  const auto installing = hosts_in(upgrade, view, NodeState::installing);
  const auto staged = hosts_in(upgrade, view, NodeState::staged);
  const auto& first = installing.empty() ? staged : installing;
  next.needs_voters = !first.empty() && view.nodes.at(first.front()).is_control_plane;
  next.waits_for = installing.empty()
                       ? health_problem(upgrade, view)
                       : upgrade.nodes.at(installing.front()).name + " is still installing";
  if (next.waits_for.empty() && next.needs_voters && !view.holds_voters) {
    next.waits_for = "another operation is changing the control plane";
  }
  if (!next.waits_for.empty()) {
    timers.healthy_since.reset();
    return;
  }
  const Instant since = timers.healthy_since.value_or(view.now);
  timers.healthy_since = since;
  const bool is_first =
      !upgrade.is_rollback && hosts_in(upgrade, view, NodeState::upgraded).size() == 1;
  if (view.now - since < (is_first ? first_node_healthy_for : healthy_for)) {
    return;
  }
  if (staged.empty()) {
    upgrade.step = Step::done;
  }
  const auto count = static_cast<std::size_t>(next.needs_voters ? 1 : upgrade.batch);
  for (std::size_t i = 0; i < std::min(count, staged.size()); ++i) {
    upgrade.nodes.at(staged[i]).state = NodeState::installing;
  }
  for (std::size_t i = 1; upgrade.is_canary && i < staged.size(); ++i) {
    upgrade.nodes.at(staged[i]).state = NodeState::opted_out;
    upgrade.nodes.at(staged[i]).note = "--canary";
  }
}

}  // namespace

Next decide(const Upgrade& upgrade, const View& view, Timers& timers) {
  Next next{upgrade};
  if (upgrade.is_running()) {
    take_reports(next.upgrade, view);
  }
  if (next.upgrade.step == Step::install) {
    install(next, view, timers);
  } else if (next.upgrade.is_running()) {
    prepare(next, view);
  }
  const Instant since = timers.unchanged_since.value_or(view.now);
  timers.unchanged_since = since;
  if (next.upgrade != upgrade || !upgrade.is_running()) {
    timers = {};
  } else if (view.now - since >= halts_after && !next.waits_for.empty()) {
    halt(next.upgrade, "after 20 minutes, " + next.waits_for);
  }
  return next;
}

}  // namespace synod::upgrade
