#include "network/dataplane/policy.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "network/names/core/ip_range.h"
#include "platform/ports/entropy.h"

namespace synod::dataplane {
namespace {

constexpr Duration denials_read_every = Duration::seconds(5);

std::vector<std::string> nft_from_input() { return {"/bin/sh", "-c", "exec nft -f -"}; }

}  // namespace

Policy::Policy(ports::Lane& lane, ports::Processes& processes, names::Directory& directory,
               PolicyMachine machine)
    : lane_(lane), processes_(processes), directory_(directory), machine_(std::move(machine)) {
  directory_.add(*this);
  read_denials();
}

Policy::~Policy() {
  directory_.remove(*this);
  freeze();
}

void Policy::set_tasks(std::vector<TaskNetwork> tasks) {
  local_paths_ = {std::from_range, std::views::transform(tasks, &TaskNetwork::path)};
  tasks_ = std::move(tasks);
  apply_soon();
}

void Policy::set_tunnel(const TunnelPlan& tunnel) {
  peers_.emplace(std::from_range, tunnel.encrypted);
  all_are_in_tunnel_ = tunnel.plaintext.empty() && !tunnel.is_listed_without_key;
  apply_soon();
}

void Policy::repair() {
  installed_.clear();
  apply_soon();
}

void Policy::on_change(const names::core::Change& change) {
  if (std::ranges::any_of(change.apps, [this](const names::core::AppChange& one) {
        return one.app || one.is_gone || local_paths_.contains("/" + one.name);
      })) {
    apply_soon();
  }
}

void Policy::apply_soon() {
  is_stale_ = true;
  if (!is_frozen_ && command_ == nullptr && apply_timer_ == ports::TimerId()) {
    apply_timer_ =
        lane_.after(std::max(rests_until_ - lane_.now(), Duration()), [this] { apply(); });
  }
}

void Policy::apply() {
  apply_timer_ = {};
  is_stale_ = false;
  if (!tasks_ || !peers_) {
    return;
  }
  const Instant began = lane_.now();
  plan_ = plan_policy(directory_.table(), *tasks_, machine_);
  if (!all_are_in_tunnel_) {
    plan_ = {};
  }
  const std::string rules =
      plan_.namespaces.empty() ? policy_removal : policy_rules(plan_, *peers_);
  if ((rules == policy_removal) != (installed_ == policy_removal) && !installed_.empty()) {
    lane_.log().info("dataplane", "namespaces are {}", rules == policy_removal ? "open" : "closed");
  }
  if (std::exchange(installed_, rules) == rules) {
    rests_until_ = lane_.now() + (lane_.now() - began) * 4;
    return;
  }
  command_ = std::make_unique<Command>(
      lane_, processes_, nft_from_input(), plan_.namespaces.empty() ? rules : with_version(rules),
      [this, began](const Status& status) { on_applied(status, began); });
}

void Policy::on_applied(const Status& status, Instant began) {
  command_.reset();
  // At most half of the time is spent here while many tasks start.
  rests_until_ =
      lane_.now() + (status ? lane_.now() - began : backoff_.next(lane_.entropy().next()));
  const std::string failure = status ? "" : status.error().message;
  if (std::exchange(failure_, failure) != failure && !status) {
    lane_.log().error("dataplane", "cannot install the network policy: {}", failure);
  }
  if (!status) {
    return repair();
  }
  backoff_.reset();
  if (is_stale_) {
    apply_soon();
  }
}

// It also notices that the rules are gone or outdated.
void Policy::read_denials() {
  listing_timer_ = lane_.after(denials_read_every, [this] { read_denials(); });
  if (plan_.namespaces.empty() || !failure_.empty() || command_ != nullptr || listing_ != nullptr) {
    return;
  }
  listing_ = std::make_unique<Command>(
      lane_, processes_, std::vector<std::string>{"/bin/sh", "-c", policy_listing}, "",
      [this](const Status& status) {
        denials_ = denials_in(listing_->output());
        const bool is_current = status && listing_->output().contains(version_of(installed_));
        listing_.reset();
        if (!is_current) {
          repair();
        }
      },
      Command::Output::kept);
}

std::optional<names::PortFailure> Policy::report_of(const Denial& denial) const {
  const auto named = std::ranges::find(plan_.namespaces, denial.caller,
                                       [](const auto& one) { return one.second; });
  const std::string caller = named != plan_.namespaces.end() ? named->first : denial.from;
  names::PortFailure report{"", {denial.to, denial.port}, ""};
  report.is_denial = true;
  if (denial.guard == 0) {
    const auto is_reached = [&denial](const std::string& network) {
      return names::core::covers_address(network, denial.to);
    };
    const auto reached = plan_.link_local.find(denial.caller);
    report.app = caller.substr(1);
    report.reason = fmt::format(
        "a task was refused the link-local address {0}. To allow it: synod acl limit {1} "
        "reaches+={0}",
        denial.to, caller);
    return reached != plan_.link_local.end() && std::ranges::any_of(reached->second, is_reached)
               ? std::nullopt
               : std::optional(report);
  }
  const auto guard = std::ranges::find(plan_.guards, denial.guard, guard_id);
  if (guard == plan_.guards.end() ||
      admits(plan_, *guard, denial.caller, denial.from, denial.port)) {
    return std::nullopt;
  }
  const names::core::Table& table = directory_.table();
  const names::core::Row* row =
      guard->kind == Guard::Kind::virtual_ips
          ? table.find_place(names::core::parse_ipv4(denial.to).value_or(0) % (1U << 20))
          : table.find(std::string_view(guard->path).substr(1));
  report.app = row != nullptr ? row->app.name : guard->path.substr(1);
  const bool is_of_user = guard->kind == Guard::Kind::user;
  const std::string field =
      is_of_user ? fmt::format("{{from: {}, ports: [{}]}}", caller, denial.port) : caller;
  const std::string rule = is_of_user ? fmt::format("{}:{}", caller, denial.port) : caller;
  report.reason = fmt::format(
      "{} was refused at port {}. An app admits it by `allowFrom: [{}]`, and a pod, a job or an "
      "ensemble by: synod acl limit {} allow_from+={}",
      caller, denial.port, field, namespace_of("/" + report.app), rule);
  return report;
}

std::vector<names::PortFailure> Policy::failures(std::size_t count_max) const {
  std::vector<names::PortFailure> all;
  for (const Denial& denial : denials_) {
    const auto report = all.size() < count_max ? report_of(denial) : std::nullopt;
    const auto is_same = [&report](const names::PortFailure& one) {
      return one.app == report->app && one.reason == report->reason;
    };
    if (report && std::ranges::none_of(all, is_same)) {
      all.push_back(*report);
    }
  }
  for (const std::string& path : failure_.empty() ? std::set<std::string>() : local_paths_) {
    if (all.size() < count_max) {
      all.push_back({path.substr(1), {"its ports", 0}, "the network policy failed: " + failure_});
    }
  }
  return all;
}

void Policy::freeze() {
  is_frozen_ = true;
  command_.reset();
  listing_.reset();
  lane_.cancel(apply_timer_);
  lane_.cancel(listing_timer_);
}

void Policy::uninstall(std::function<void()> done) {
  if (is_frozen_) {
    apply_timer_ = lane_.after(Duration(), std::move(done));
    return;
  }
  freeze();
  command_ = std::make_unique<Command>(lane_, processes_, nft_from_input(), policy_removal,
                                       [done = std::move(done)](const Status&) { done(); });
}

}  // namespace synod::dataplane
