// Quotas and weights of roles, by the operator's wish: the registry first, then the allocator.
#include <algorithm>
#include <ranges>

#include "orchestration/master/core/core.h"
#include "orchestration/master/core/validate.h"
#include "orchestration/resources/role.h"

namespace synod::master::core {
namespace {

using resources::Quantities;
using resources::Quota;

std::string top(const std::string& role) { return std::string(resources::top_level_role(role)); }

Quota quota_after(const UpdateQuotas& event, const QuotaRecord& record,
                  const std::map<std::string, Quota>& before) {
  if (event.only.empty()) {
    return record.quota;
  }
  Quota quota = before.contains(record.role) ? before.at(record.role) : Quota();
  const auto take = [&event](const char* prefix, const auto& from, auto& to) {
    const auto is_named = [&](const auto& one) { return event.only.contains(prefix + one.first); };
    std::erase_if(to, is_named);
    std::ranges::copy_if(from, std::inserter(to, to.end()), is_named);
  };
  take("limits.", record.quota.limits, quota.limits);
  take("guarantees.", record.quota.guarantees, quota.guarantees);
  return quota;
}

void add_common(const Resources& resources, Quantities& sum) {
  for (const resources::Resource& item : resources) {
    if (item.is_scalar() && !item.is_reserved() && !item.revocable) {
      sum.add(item.name, item.scalar());
    }
  }
}

Violation quota_error(const std::string& role, const Quota& quota) {
  for (const auto* amounts : {&quota.guarantees, &quota.limits}) {
    for (const auto& [name, amount] : *amounts) {
      if (name.empty() || amount < 0 || amount > resources::milli_max) {
        return "the quota of '" + role + "' has a wrong amount of '" + name + "'";
      }
    }
  }
  for (const auto& [name, promised] : quota.guarantees) {
    const auto limit = quota.limits.find(name);
    if (limit != quota.limits.end() && promised > limit->second) {
      return "the quota of '" + role + "' guarantees more " + name + " than its limit";
    }
  }
  return std::nullopt;
}

}  // namespace

Core::QuotaUse Core::quota_use() const {
  QuotaUse use;
  for (const auto& [key, agent] : agents_) {
    const Account* account = ledger_.find(key);
    if (account == nullptr) {
      continue;
    }
    for (const resources::Resource& item : account->total) {
      if (item.is_scalar() && !item.revocable) {
        use.total.add(item.name, item.scalar());
        if (item.is_reserved()) {
          use.of_role[top(std::string(item.reserved_role()))].add(item.name, item.scalar());
        }
      }
    }
    add_common(account->free(), use.free);
    for (const auto& [task_key, task] : agent.tasks) {
      if (task.holds) {
        add_common(task.view.resources, use.of_role[top(task.view.role)]);
      }
      if (!task.charged.empty()) {
        use.of_role[task.charged].add(task.view.resources.quantities());
      }
    }
    for (const auto& [executor_key, executor] : agent.executors) {
      add_common(executor.spec.resources.unallocated(), use.of_role[top(executor.role)]);
    }
  }
  return use;
}

std::optional<Core::OperatorError> Core::quota_refusal(const UpdateQuotas& event) const {
  std::map<std::string, Quota> wanted = quotas_;
  for (const QuotaRecord& record : event.quotas) {
    if (Violation broken = resources::role_error(record.role)) {
      return OperatorError{400, *broken};
    }
    if (record.role.contains('/')) {
      return OperatorError{
          400, "role '" + record.role + "' is nested: quotas of such roles are not supported"};
    }
    if (!options_.role_whitelist.empty() && !options_.role_whitelist.contains(record.role)) {
      return OperatorError{400, "role '" + record.role + "' is not among the master's roles"};
    }
    const Quota quota = quota_after(event, record, asked_quotas_);
    if (Violation broken = quota_error(record.role, quota)) {
      return OperatorError{400, *broken};
    }
    const auto known = quotas_.find(record.role);
    const bool has_one = known != quotas_.end() && !known->second.empty();
    if (event.how == UpdateQuotas::How::first && has_one) {
      return OperatorError{400, "role '" + record.role + "' has a quota already: UPDATE_QUOTA"};
    }
    if (event.how == UpdateQuotas::How::remove && !has_one) {
      return OperatorError{400, "role '" + record.role + "' has no quota"};
    }
    wanted[record.role] = quota;
  }
  if (event.force || event.how == UpdateQuotas::How::remove) {
    return std::nullopt;
  }
  const QuotaUse use = quota_use();
  Quantities promised;
  for (const auto& [role, quota] : wanted) {
    const auto used = use.of_role.find(role);
    for (const auto& [name, limit] : quota.limits) {
      if (used != use.of_role.end() && used->second.of(name) > limit) {
        return OperatorError{400,
                             "role '" + role + "' uses " +
                                 resources::milli_to_string(used->second.of(name)) + " " + name +
                                 ", which is above the limit; 'force' sets it anyway",
                             "LimitBelowUsage"};
      }
    }
    for (const auto& [name, amount] : quota.guarantees) {
      promised.add(name, amount);
    }
  }
  if (!use.total.contains(promised)) {
    return OperatorError{event.how == UpdateQuotas::How::first ? 409 : 400,
                         "all quotas together guarantee " + to_string(promised) +
                             ", the agents have " + to_string(use.total) +
                             "; 'force' sets them anyway",
                         "GuaranteesExceedCapacity"};
  }
  return std::nullopt;
}

void Core::on(const UpdateQuotas& event) {
  if (quota_refusal(event)) {
    return;
  }
  Pending pending;
  pending.kind = Pending::Kind::quotas;
  pending.quotas = event.quotas;
  for (QuotaRecord& record : pending.quotas) {
    record.quota = quota_after(event, record, asked_quotas_);
    asked_quotas_[record.role] = record.quota;
  }
  PutQuotas all;
  for (const auto& [role, quota] : asked_quotas_) {
    if (!quota.empty()) {
      all.quotas.push_back({role, quota});
    }
  }
  ask_registry(std::move(all), std::move(pending));
}

void Core::quotas_changed(const std::vector<QuotaRecord>& quotas) {
  for (const QuotaRecord& record : quotas) {
    quotas_[record.role] = record.quota;
    allocate(allocator::SetQuota{record.role, record.quota});
  }
  take_back_for_quotas();
}

// What is on offer may be more than a limit allows now, or what others are promised. Tasks stay.
void Core::take_back_for_quotas() {
  QuotaUse use = quota_use();
  std::map<std::string, Quantities> offered;
  const auto amount_of = [this](OfferKey key, const OutstandingOffer& offer) {
    Quantities amount;
    add_common(*ledger_.holding(offer.agent, Holder::of_offer(offer.framework, key)), amount);
    return amount;
  };
  for (const auto& [key, offer] : offers_) {
    offered[top(offer.role)].add(amount_of(key, offer));
  }
  const auto has = [&](const std::string& role, const std::string& name) {
    return use.of_role[role].of(name) + offered[role].of(name);
  };
  const auto is_above = [&](const std::string& role) {
    const auto quota = quotas_.find(role);
    return quota != quotas_.end() &&
           std::any_of(quota->second.limits.begin(), quota->second.limits.end(),
                       [&](const auto& limit) { return has(role, limit.first) > limit.second; });
  };
  const auto lacks = [&](const std::string& role) {
    const auto quota = quotas_.find(role);
    return quota != quotas_.end() &&
           std::any_of(quota->second.guarantees.begin(), quota->second.guarantees.end(),
                       [&](const auto& one) { return has(role, one.first) < one.second; });
  };
  const auto is_short = [&] {
    Quantities missing;
    for (const auto& [role, quota] : quotas_) {
      for (const auto& [name, promised] : quota.guarantees) {
        missing.add(name, std::max<Milli>(promised - has(role, name), 0));
      }
    }
    return !use.free.contains(missing);
  };
  std::vector<OfferKey> all(std::from_range, std::views::keys(offers_));
  for (const OfferKey key : all) {
    const OutstandingOffer& offer = offers_.at(key);
    const std::string role = top(offer.role);
    if (is_above(role) || (!lacks(role) && is_short())) {
      const Quantities amount = amount_of(key, offer);
      offered[role].subtract(amount);
      use.free.add(amount);
      rescind(key);
    }
  }
}

// What the registry has refused is not asked for again with the next wish.
void Core::recount_asked() {
  asked_weights_ = weights_;
  asked_quotas_ = quotas_;
  for (const auto& [operation, pending] : pending_) {
    for (const WeightRecord& record : pending.weights) {
      asked_weights_[record.role] = record.weight;
    }
    for (const QuotaRecord& record : pending.quotas) {
      asked_quotas_[record.role] = record.quota;
    }
  }
}

// ---- weights

std::optional<Core::OperatorError> Core::weights_refusal(const UpdateWeights& event) const {
  for (const WeightRecord& record : event.weights) {
    if (Violation broken = resources::role_error(record.role)) {
      return OperatorError{400, *broken};
    }
    if (!options_.role_whitelist.empty() && !options_.role_whitelist.contains(record.role)) {
      return OperatorError{400, "role '" + record.role + "' is not among the master's roles"};
    }
    if (record.weight < 1) {
      return OperatorError{400, "the weight of role '" + record.role + "' must be above 0"};
    }
  }
  return std::nullopt;
}

void Core::on(const UpdateWeights& event) {
  Pending pending;
  pending.kind = Pending::Kind::weights;
  for (const WeightRecord& record : event.weights) {
    if (record.weight >= 1 && !resources::role_error(record.role)) {
      pending.weights.push_back(record);
      asked_weights_[record.role] = record.weight;
    }
  }
  PutWeights all;
  for (const auto& [role, weight] : asked_weights_) {
    all.weights.push_back({role, weight});
  }
  ask_registry(std::move(all), std::move(pending));
}

// Everything is shared out anew if that concerns anybody.
void Core::weights_changed(const std::vector<WeightRecord>& weights) {
  bool concerns = false;
  for (const WeightRecord& record : weights) {
    weights_[record.role] = record.weight;
    allocate(allocator::SetWeight{record.role, record.weight});
    concerns = concerns || std::any_of(frameworks_.begin(), frameworks_.end(), [&](const auto& f) {
                 const std::vector<std::string> roles = f.second.info.roles();
                 return std::ranges::contains(roles, record.role);
               });
  }
  const std::map<OfferKey, OutstandingOffer> offers = concerns ? offers_ : decltype(offers_)();
  for (const auto& [key, offer] : offers) {
    rescind(key);
  }
}

}  // namespace synod::master::core
