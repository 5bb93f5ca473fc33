#include "orchestration/services/definition_budget.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "orchestration/services/metronome/job_json.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/namespace_state.h"
#include "platform/base/service_limits.h"
#include "platform/http/members.h"

namespace synod::services {
namespace {

constexpr Duration budget_ask_interval = Duration::seconds(5);
constexpr Duration recount_interval = Duration::millis(200);
// By then it is stored, or was only planned, or was rejected for another reason.
constexpr Duration admitted_counts_for = Duration::seconds(5);
constexpr std::uint64_t definitions_budget_min = 16 << 20;
// Sizes are rounded up to this, so that a full namespace can still change an image's tag.
constexpr std::uint64_t definition_block = 2048;
constexpr std::uint64_t job_runs_bytes = 16 << 10;

std::uint64_t size_in_blocks(const json::Value& definition) {
  return (json::to_string(definition).size() / definition_block + 1) * definition_block;
}

// With the history that it may get: then no later change of that size needs to be refused.
std::uint64_t charge_of(const core::App& app) {
  const std::uint64_t size = size_in_blocks(app_to_json(app));
  return size + std::min<std::uint64_t>(size * core::versions_max, limits::app_size.value);
}

std::uint64_t charge_of(const jobs::Job& job) {
  return size_in_blocks(job_to_json(job)) + job_runs_bytes;
}

// Of a group.
std::uint64_t charge_of(const std::vector<std::string>& dependencies) {
  std::uint64_t size = 0;
  for (const std::string& name : dependencies) {
    size += name.size() + 4;
  }
  return definition_block + size * core::versions_max;
}

}  // namespace

void DefinitionBudget::start(Master master, access::Voucher vouch) {
  master_ = std::move(master);
  vouch_ = std::move(vouch);
  ask();
}

void DefinitionBudget::ask() {
  lane_.after(budget_ask_interval, scope_.wrap([this] { ask(); }));
  if (const auto master = master_()) {
    http::Request request;
    request.target = access::state_quotas_route;
    http::sign(&request.headers, vouch_, access::of_the_cluster());
    call_ = client_.request(
        *master, std::move(request), {}, [this](const Result<http::Response>& answer) {
          const json::Value page = json::parse(answer ? answer->body : "").value_or({});
          if (page["serving"].as_int() > 0) {
            quotas_ = page["namespaces"];
          }
        });
  }
}

std::string DefinitionBudget::admit(const access::Pass& pass, const core::App& app) {
  return charge(pass, "/" + app.name, "/" + app.name, [&app] { return charge_of(app); });
}

std::string DefinitionBudget::admit(const access::Pass& pass, const jobs::Job& job) {
  return charge(pass, access::place_of_job(job.id), job.id, [&job] { return charge_of(job); });
}

std::string DefinitionBudget::admit_groups(const access::Pass& pass,
                                           const core::GroupChanges& groups) {
  for (const auto& [name, dependencies] : groups) {
    if (dependencies && name.contains('/')) {
      const std::uint64_t bytes = charge_of(*dependencies);
      if (auto why = charge(pass, "/" + name, "/" + name + "/", [bytes] { return bytes; });
          !why.empty()) {
        return why;
      }
    }
  }
  return "";
}

std::int64_t DefinitionBudget::quota_of(const std::string& top) const {
  return quotas_[top]["znodes_quota"].as_int(quotas_["/"]["znodes_quota"].as_int(-1));
}

bool DefinitionBudget::binds(const access::Pass& pass, const std::string& place) const {
  return quota_of(access::top_of(place)) >= 0 && !pass.may_everywhere(access::Right::own);
}

std::string DefinitionBudget::charge(const access::Pass& pass, const std::string& place,
                                     const std::string& id,
                                     const std::function<std::uint64_t()>& measure) {
  const std::string top = access::top_of(place);
  if (top == place || !binds(pass, place)) {
    accounts_.erase(top);
    return "";
  }
  if (!pass.may(access::Right::change, place)) {
    return "";  // nothing will be stored
  }
  Account& account = accounts_[top];
  if (lane_.now() >= account.recount_at) {
    recount(top, account);
  }
  Charge& known = account.charges[id];
  const std::uint64_t growth = std::max(measure(), known.bytes) - known.bytes;
  const std::uint64_t budget =
      std::max(static_cast<std::uint64_t>(quota_of(top)), definitions_budget_min);
  if (growth > 0 && account.bytes + growth > budget) {
    return fmt::format(
        "The definitions of the apps and jobs of {0} would exceed {1} MB. Delete some, or have an "
        "owner of / run: synod quota {0} znodes=SIZE",
        top, budget >> 20U);
  }
  known = {known.bytes + growth, lane_.now()};
  account.bytes += growth;
  return "";
}

// Only what was admitted since the last time is measured again.
void DefinitionBudget::recount(const std::string& top, Account& account) const {
  const Account before = std::exchange(account, {{}, 0, lane_.now() + recount_interval});
  const auto add = [&account](const std::string& id, const Charge& one) {
    account.bytes += account.charges.emplace(id, one).second ? one.bytes : 0;
  };
  for (const auto& [id, one] : before.charges) {
    if (one.admitted_at && lane_.now() - *one.admitted_at < admitted_counts_for) {
      add(id, one);
    }
  }
  const auto add_stored = [&](const std::string& id, const auto& definition,
                              std::uint64_t at_least) {
    const auto known = before.charges.find(id);
    if (known != before.charges.end() && !known->second.admitted_at && known->second.bytes != 0) {
      add(id, known->second);
    } else if (!account.charges.contains(id)) {
      add(id, {std::max(charge_of(definition), at_least), std::nullopt});
    }
  };
  const std::string of_apps = top.substr(1) + "/";
  for (auto it = apps_.apps().lower_bound(of_apps);
       it != apps_.apps().end() && it->first.starts_with(of_apps); ++it) {
    add_stored("/" + it->first, it->second.app, history_.stored_size(it->first));
  }
  for (auto it = apps_.groups().lower_bound(of_apps);
       it != apps_.groups().end() && it->first.starts_with(of_apps); ++it) {
    std::uint64_t largest = 0;
    for (const core::GroupThen& then : apps_.past_groups().at(it->first)) {
      largest = std::max(largest, then.dependencies ? charge_of(*then.dependencies) : 0);
    }
    add_stored("/" + it->first + "/", it->second, largest);
  }
  const std::string of_jobs = top.substr(1) + ".";
  for (auto it = jobs_.jobs().lower_bound(of_jobs);
       it != jobs_.jobs().end() && it->first.starts_with(of_jobs); ++it) {
    add_stored(it->first, it->second.job, 0);
  }
}

}  // namespace synod::services
