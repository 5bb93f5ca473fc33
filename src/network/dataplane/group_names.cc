#include "network/dataplane/group_names.h"

#include <ranges>
#include <set>

#include "network/names/core/ip_range.h"
#include "network/names/core/primary.h"
#include "network/names/dns/local_names.h"
#include "platform/base/text/strings.h"

namespace synod::dataplane {
namespace {

// Compose's ipv4_address. Anybody may write the label, and its items become part of a rule.
std::vector<std::string> fixed_addresses_of(const names::core::App& app) {
  constexpr std::size_t addresses_max = 8;
  std::vector<std::string> addresses;
  const auto label = app.labels.find("compose.addresses");
  if (label == app.labels.end() || !app.name.contains('/')) {
    return addresses;
  }
  for (const std::string_view item : text::fields(label->second, ",")) {
    if (const auto address = names::core::parse_ipv4(item);
        address && addresses.size() < addresses_max) {
      addresses.push_back(names::core::ipv4_text(*address));
    }
  }
  return addresses;
}

}  // namespace

GroupNames::GroupNames(names::Directory& directory, Steering* steering, Machine machine)
    : directory_(directory), steering_(steering), machine_(std::move(machine)) {
  directory_.add(*this);
  on_replaced();
}

void GroupNames::on_replaced() {
  networks_.reset();
  std::set<std::string> groups(std::from_range, std::views::keys(containers_));
  for (const auto& [name, row] : directory_.table().rows()) {
    if (names::dns::has_local_names(row.app)) {
      groups.emplace(names::dns::group_of(name));
    }
  }
  for (const std::string& group : groups) {
    update(group);
  }
  isolate(groups);
  released_.clear();
  for (const auto& [name, row] : directory_.table().rows()) {
    release(name);
  }
}

void GroupNames::on_change(const names::core::Change& change) {
  std::set<std::string> groups;
  for (const names::core::AppChange& one : change.apps) {
    const std::string group(names::dns::group_of(one.name));
    const names::core::Row* row = directory_.table().find(one.name);
    const bool has_names = row != nullptr && names::dns::has_local_names(row->app);
    if ((one.is_gone || one.app) && networks_ && (has_names || !networks_->of(one.name).empty())) {
      networks_.reset();
    }
    if (containers_.contains(group) || has_names) {
      groups.insert(group);
    }
  }
  for (const std::string& group : groups) {
    update(group);
  }
  if (!groups.empty() || !networks_) {
    isolate(groups);
  }
  for (const names::core::AppChange& one : change.apps) {
    release(one.name);
  }
}

// All machines get the table's changes in one order. So of two containers, the machine of the one
// that is released last knows both, and filters between them.
void GroupNames::release(const std::string& app) {
  const auto before = released_.extract(app);
  const names::core::Row* row = directory_.table().find(app);
  if (steering_ == nullptr || row == nullptr || !directory_.covers(names::all_names) ||
      !(names::core::is_isolated(row->app.labels) || names::dns::has_local_names(row->app))) {
    return;
  }
  std::set<std::string> fresh;
  for (const auto& [task, instance] : row->instances) {
    if (machine_.has_address(instance.address) && machine_.reaches_container(instance)) {
      released_[app].insert(task);
      if (before.empty() || !before.mapped().contains(task)) {
        fresh.insert(task);
      }
    }
  }
  steering_->release(fresh, std::string(names::dns::group_of(app)));
}

const names::core::Networks& GroupNames::networks() const {
  return networks_ ? *networks_ : networks_.emplace(directory_.table());
}

void GroupNames::remember(const std::map<std::string, std::set<std::string>>& addresses) {
  constexpr std::size_t gone_max = 256;
  std::set<std::string> listed;
  for (const auto& [id, on_it] : addresses) {
    listed.insert(on_it.begin(), on_it.end());
  }
  auto before = std::exchange(recent_, addresses);
  for (auto& [id, on_it] : recent_) {
    std::erase_if(before[id], [&listed](const std::string& one) { return listed.contains(one); });
    if (before[id].size() <= gone_max) {
      on_it.merge(before[id]);
    }
  }
}

void GroupNames::isolate(const std::set<std::string>& changed) {
  std::map<std::set<std::string>, IsolationRule> by_networks;
  for (const auto& [group, containers] : containers_) {
    for (const Container& one : containers) {
      const names::core::Row* row = directory_.table().find(one.app);
      if (!one.address.empty() && row != nullptr && names::core::is_isolated(row->app.labels)) {
        by_networks[networks().ids_of(one.app)].containers.insert(one.address);
      }
    }
  }
  std::map<std::string, std::set<std::string>> addresses;  // by network
  // Only this machine can tell that a container here is new, so it guards those of others too.
  std::map<std::set<std::string>, IsolationRule> elsewhere;
  for (const auto& [id, apps] : networks().members()) {
    for (const std::string& app : apps) {
      const names::core::Row& row = *directory_.table().find(app);
      for (const auto& [task, instance] : row.instances) {
        if (!machine_.reaches_container(instance)) {
          continue;
        }
        const std::string address = instance.container_address.value_or("");
        addresses[id].insert(address);
        if (names::core::is_isolated(row.app.labels) && !machine_.has_address(instance.address) &&
            directory_.covers(names::all_names)) {
          elsewhere[networks().ids_of(app)].containers.insert(address);
        }
      }
    }
  }
  remember(addresses);
  std::vector<IsolationRule> rules;
  for (auto& [own, rule] : elsewhere) {
    for (const std::string& id : own) {
      rule.neighbors.insert(recent_[id].begin(), recent_[id].end());
    }
    rules.push_back(std::move(rule));
  }
  for (auto& [own, rule] : by_networks) {
    for (const auto& [id, on_it] : addresses) {
      rule.strangers.insert(on_it.begin(), on_it.end());
    }
    for (const std::string& id : own) {
      if (directory_.covers(names::all_names)) {
        rule.neighbors.insert(recent_[id].begin(), recent_[id].end());
      }
      std::erase_if(rule.strangers, [&on_it = addresses[id]](const std::string& one) {
        return on_it.contains(one);
      });
    }
    if (!rule.strangers.empty() || !rule.neighbors.empty()) {
      rules.push_back(std::move(rule));
    }
  }
  if (steering_ != nullptr) {
    steering_->set_isolation(std::move(rules), changed);
  }
}

std::string GroupNames::virtual_ip_of(const names::core::Row& row) const {
  return steering_ != nullptr && steering_->is_available() && row.app.place != 0 &&
                 row.app.place <= names::core::places_max
             ? steering_->range().at(row.app.place)
             : "";
}

void GroupNames::update(const std::string& group) {
  std::vector<Container> here;
  GroupRules rules;
  for (const names::core::Row* row : names::dns::members_of(directory_.table(), group)) {
    std::map<names::core::State, std::set<std::string>> by_state;
    for (const auto& [id, instance] : row->instances) {
      const std::string address = instance.container_address.value_or("");
      const bool is_reached = machine_.reaches_container(instance);
      // Its machine may not be known yet. Until it runs, it may have that machine's address.
      if (instance.address.empty() || machine_.has_address(instance.address)) {
        here.push_back({row->app.name, is_reached ? address : "", instance.since_ms});
        if (is_reached) {
          rules.callers.insert(address);
        }
      }
      if (is_reached && (instance.state == names::core::State::healthy ||
                         !names::core::follows_primary(row->app))) {
        by_state[instance.state].insert(address);
      }
    }
    std::vector<std::string> addresses = fixed_addresses_of(row->app);
    addresses.push_back(names::dns::wants_local_vip(row->app) ? virtual_ip_of(*row) : "");
    for (const std::string& vip : addresses) {
      if (!by_state.empty() && !vip.empty()) {
        const auto healthy = by_state.find(names::core::State::healthy);
        rules.targets[vip] = (healthy != by_state.end() ? healthy : by_state.begin())->second;
      }
    }
  }
  if (steering_ != nullptr) {
    steering_->set_group(group, rules);
  }
  if (here.empty()) {
    containers_.erase(group);
  } else {
    containers_[group] = std::move(here);
  }
}

std::optional<names::dns::Answer> GroupNames::answer_as(
    const std::string& app, const names::dns::Question& question) const {
  const names::core::Row* asker = directory_.table().find(app);
  if (asker == nullptr) {
    return std::nullopt;
  }
  const bool is_pending = steering_ != nullptr && steering_->trouble().empty() &&
                          steering_->is_pending(std::string(names::dns::group_of(app)));
  const auto virtual_ip = [this](const names::core::Row& row) { return virtual_ip_of(row); };
  const auto made = names::dns::answer_locally(
      {directory_.table(), networks(), *asker, machine_.reaches_container, virtual_ip}, question);
  return made && is_pending ? names::dns::Answer{.code = names::dns::Code::failed} : made;
}

std::optional<names::dns::Answer> GroupNames::answer(const std::string& source,
                                                     const names::dns::Question& question) const {
  names::dns::Answer not_yet{.code = names::dns::Code::failed};
  const bool is_short = !question.name.contains('.') || question.name.starts_with("tasks.");
  if (is_short && directory_.is_known() && !directory_.covers(names::all_names) &&
      !directory_.need(names::all_names)) {
    return not_yet;
  }
  // The table may still list the container that had the address before.
  const Container* asker = nullptr;
  for (const auto& [group, containers] : containers_) {
    for (const Container& one : containers) {
      if (one.address == source && (asker == nullptr || one.since_ms > asker->since_ms)) {
        asker = &one;
      }
    }
  }
  if (asker != nullptr) {
    return answer_as(asker->app, question);
  }
  // A container that has just started asks before the table has its address.
  for (const auto& [group, containers] : containers_) {
    for (const Container& one : containers) {
      if (one.address.empty() && answer_as(one.app, question)) {
        return not_yet;
      }
    }
  }
  return std::nullopt;
}

}  // namespace synod::dataplane
