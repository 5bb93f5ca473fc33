#include "network/dataplane/policy_plan.h"

#include <algorithm>
#include <charconv>
#include <ranges>

#include "network/names/core/callers.h"
#include "network/names/core/networks.h"
#include "network/names/core/primary.h"
#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"

namespace synod::dataplane {
namespace {

using names::core::AllowRule;
using names::core::Row;
using AllowRules = std::set<AllowRule>;

// As containerizer/userns/id_map.h has them.
constexpr std::uint32_t id_maps = 28000;
constexpr std::uint32_t ids_in_a_map = 65536;
constexpr std::uint32_t first_mapped_id = 1U << 31;
constexpr std::uint32_t numbers_of_accounts = 4000;
// The masters give UIDs in order.
constexpr std::uint32_t upcoming_users = 64;

std::optional<std::uint32_t> decimal_in(std::string_view text) {
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

std::string label_in(const Row* row, const char* name) {
  return row != nullptr && row->app.labels.contains(name) ? row->app.labels.at(name) : "";
}

class PolicyPlanner {
 public:
  PolicyPlanner(const names::core::Table& table, const PolicyMachine& machine)
      : table_(table), machine_(machine) {}

  PolicyPlan plan(const std::vector<TaskNetwork>& tasks) && {
    number_namespaces();
    gather_rules();
    for (TaskNetwork task : tasks) {
      // A task that began before access control was on knows no path.
      if (task.path == "/" && !task.tasks.empty()) {
        const Row* row = table_.find_instance(names::core::as_label(task.tasks.front())).first;
        task.path += row == nullptr || names::core::is_other(row->app.name) ? "" : row->app.name;
      }
      guard_task(task);
    }
    guard_virtual_ips();
    guard_users();
    return std::move(plan_);
  }

 private:
  auto rows_below(std::string_view prefix) const {
    return std::ranges::subrange(table_.rows().lower_bound(prefix), table_.rows().end()) |
           std::views::take_while(
               [prefix](const auto& row) { return row.first.starts_with(prefix); });
  }

  CallerNumber number_of(const std::string& path) const {
    const auto it = plan_.namespaces.find(namespace_of(path));
    return it == plan_.namespaces.end() ? 0 : it->second;
  }

  // A number follows from the user, so that it outlasts the table and the connections keep theirs.
  void number_namespaces() {
    std::map<std::string, CallerNumber> by_user;
    std::set<CallerNumber> taken;
    std::uint32_t last_uid = 0;
    for (const auto& [name, row] : rows_below(names::core::namespace_rows)) {
      const std::string user = label_in(&row, names::core::user_label);
      const auto uid = decimal_in(user);
      const auto [known, is_new] = by_user.try_emplace(
          user, 1 + (uid ? *uid % id_maps : id_maps + crc32c(0, user) % numbers_of_accounts));
      while (is_new && !taken.insert(known->second).second) {
        known->second = static_cast<CallerNumber>(known->second % (unknown_caller - 1) + 1);
      }
      plan_.namespaces[name.substr(names::core::namespace_rows.size())] = known->second;
      add_user(user, known->second);
      last_uid = std::max(last_uid, uid.value_or(0));
    }
    for (std::uint32_t i = 1; last_uid >= ids_in_a_map && i <= upcoming_users; ++i) {
      plan_.users.try_emplace({last_uid + i, last_uid + i}, unknown_caller);
    }
  }

  void add_user(const std::string& user, CallerNumber number) {
    if (const auto uid = machine_.uid_of(user); uid && *uid < first_mapped_id) {
      const std::uint32_t first = first_mapped_id + *uid % id_maps * ids_in_a_map;
      plan_.users[{*uid, *uid}] = number;
      plan_.users.try_emplace({first, first + ids_in_a_map - 1}, number);
    }
  }

  void gather_rules() {
    for (const auto& [name, row] : rows_below("@@")) {
      const std::string path = name.substr(std::min(name.find('/'), name.size()));
      auto& rules = name.starts_with(names::core::namespace_rows) ? of_namespaces_ : of_apps_;
      for (AllowRule& rule :
           names::core::allow_rules_in(label_in(&row, names::core::allow_from_label))) {
        rules[path].insert(std::move(rule));
      }
      if (row.app.labels.contains(names::core::top_level_label)) {
        plan_.top_level.insert(number_of(path));
      }
      for (const AllowRule& to :
           names::core::allow_rules_in(label_in(&row, names::core::reaches_label))) {
        if (to.from == "/") {
          plan_.reach_all.insert(number_of(path));
        } else if (to.is_of_namespaces()) {
          of_namespaces_[to.from].insert({path, to.ports});
        } else {
          plan_.link_local[number_of(path)].insert(to.from);
        }
      }
    }
    gather_rules_of_labels();
  }

  // Owners who list callers, or share a network with them, have allowed them.
  void gather_rules_of_labels() {
    bool has_named_networks = false;
    const auto allow = [this](const std::string& app, const std::string& caller) {
      if (namespace_of("/" + app) != namespace_of("/" + caller)) {
        of_apps_["/" + app].insert({namespace_of("/" + caller)});
      }
    };
    for (const auto& [name, row] : table_.rows()) {
      has_named_networks = has_named_networks || row.app.labels.contains("discovery.networks");
      for (const std::string& caller : names::core::admitted_callers(row.app).value_or({})) {
        allow(name, caller);
      }
    }
    if (!has_named_networks) {
      return;
    }
    const names::core::Networks networks(table_);
    for (const auto& [id, apps] : networks.members()) {
      std::set<std::string> callers;
      for (const std::string& app : apps) {
        callers.insert(app.substr(0, app.find('/')));
      }
      for (const auto& [app, caller] : std::views::cartesian_product(apps, callers)) {
        allow(app, caller);
      }
    }
  }

  AllowRules rules_of(const std::string& path) const {
    AllowRules rules;
    for (const auto& [all, key] :
         {std::pair(&of_namespaces_, namespace_of(path)), std::pair(&of_apps_, path)}) {
      if (const auto it = all->find(key); it != all->end()) {
        rules.insert_range(it->second);
      }
    }
    return rules;
  }

  // Of a kind and a path there is one.
  std::size_t guard_for(Guard::Kind kind, const std::string& path, const AllowRules& rules) {
    const auto [it, is_new] = guards_.try_emplace({kind, path}, plan_.guards.size());
    if (is_new) {
      const CallerNumber own = number_of(path);
      plan_.guards.push_back({kind, path, own, path == "/" || plan_.top_level.contains(own)});
    }
    for (const AllowRule& rule : rules) {
      Callers& callers = plan_.guards[it->second].rules[rule.ports];
      if (rule.from == "/") {
        callers.all_namespaces = true;
      } else if (!rule.is_of_namespaces()) {
        callers.networks.insert(rule.from);
      } else if (const CallerNumber number = number_of(rule.from); number != 0) {
        callers.numbers.insert(number);
      }
    }
    return it->second;
  }

  // A rule for a service port also holds for the port of this machine that leads there.
  AllowRules with_host_ports(const TaskNetwork& task, const Row* row) const {
    const AllowRules written = rules_of(task.path);
    AllowRules rules = written;
    for (const std::string& id : task.tasks) {
      const auto* instance =
          row != nullptr && row->instances.contains(id) ? &row->instances.at(id) : nullptr;
      if (instance == nullptr) {
        continue;
      }
      for (const auto& [port, host] : std::views::zip(row->app.ports, instance->ports)) {
        const auto at = static_cast<std::uint16_t>(host);
        for (const AllowRule& rule : written) {
          if (rule.ports.first != 0 && rule.ports.contains(port.number) && at != 0) {
            rules.insert({rule.from, {at, at}});
          }
        }
      }
    }
    return rules;
  }

  void guard_task(const TaskNetwork& task) {
    const Row* row = table_.find(std::string_view(task.path).substr(1));
    const CallerNumber number = number_of(task.path);
    const std::size_t guard = guard_for(Guard::Kind::tasks, task.path, with_host_ports(task, row));
    for (const std::string& interface : task.interfaces) {
      plan_.interfaces[interface] = number != 0 || task.user.empty() ? number : unknown_caller;
      plan_.by_interface[interface] = guard;
    }
    for (const std::uint16_t port : task.ports) {
      plan_.by_port[port] = guard;
    }
    if (number != 0) {
      add_user(task.user, number);  // it keeps its user when its namespace gets another
      user_guards_[number] =
          guard_for(Guard::Kind::user, namespace_of(task.path), rules_of_user(task, row));
    }
    for (const std::uint16_t port : published_ports(task, row)) {
      plan_.guards[guard].rules[{port, port}].everybody = true;
      if (number != 0 && !is_bridged(task, row)) {
        plan_.guards[user_guards_.at(number)].rules[{port, port}].everybody = true;
      }
    }
  }

  // A Compose service has no other ports than published ones, though Synod may have chosen them.
  std::set<std::uint16_t> published_ports(const TaskNetwork& task, const Row* row) const {
    std::set<std::uint16_t> ports;
    if (!label_in(row, "compose.project").empty()) {
      ports = task.ports;
    }
    const std::string listed =
        label_in(table_.find(std::string(names::core::app_rule_rows) + task.path),
                 names::core::published_label);
    for (const std::string_view port : text::fields(listed, ",")) {
      if (const auto span = names::core::parse_port_span(port)) {
        ports.insert(span->first);
      }
    }
    return ports;
  }

  static bool is_bridged(const TaskNetwork& task, const Row* row) {
    return row != nullptr && std::ranges::any_of(task.tasks, [row](const std::string& id) {
             return row->instances.contains(id) &&
                    !row->instances.at(id).container_address.value_or("").empty();
           });
  }

  // Nothing tells whose other ports are, so an app's rule holds there only for ports that it names.
  AllowRules rules_of_user(const TaskNetwork& task, const Row* row) const {
    const auto namespace_rules = of_namespaces_.find(namespace_of(task.path));
    AllowRules rules =
        namespace_rules == of_namespaces_.end() ? AllowRules() : namespace_rules->second;
    if (of_apps_.contains(task.path) && !is_bridged(task, row)) {
      rules.insert_range(of_apps_.at(task.path) | std::views::filter([](const AllowRule& rule) {
                           return rule.ports.first != 0;
                         }));
    }
    return rules;
  }

  // Also those without a task here: an ensemble's member needs none, and starts alone after a boot.
  void guard_users() {
    for (const auto& [name, row] : table_.rows()) {
      if (const std::string path = namespace_of("/" + name);
          !row.app.ports.empty() && number_of(path) != 0) {
        user_guards_.try_emplace(number_of(path), guard_for(Guard::Kind::user, path,
                                                            rules_of_user({path, ""}, nullptr)));
      }
    }
    for (const auto& [span, number] : plan_.users) {
      if (const auto guard = user_guards_.find(number); guard != user_guards_.end()) {
        plan_.by_user[span] = guard->second;
      }
    }
  }

  // The data plane's own connections pass everywhere, so its callers are checked here.
  void guard_virtual_ips() {
    for (const auto& [name, row] : table_.rows()) {
      const std::string address = machine_.virtual_ip_of(row);
      if (address.empty()) {
        continue;
      }
      const std::string original = label_in(&row, names::core::replicas_label);
      const std::string app = "/" + (original.empty() ? name : original);
      const std::string path = of_apps_.contains(app) ? app : namespace_of(app);
      const auto kind = of_apps_.contains(app) ? Guard::Kind::virtual_ip : Guard::Kind::virtual_ips;
      const auto known = guards_.find({kind, path});
      plan_.by_virtual_ip[address] =
          known != guards_.end() ? known->second : guard_for(kind, path, rules_of(app));
    }
  }

  const names::core::Table& table_;
  const PolicyMachine& machine_;
  PolicyPlan plan_;
  std::map<std::string, AllowRules> of_namespaces_;
  std::map<std::string, AllowRules> of_apps_;
  std::map<std::pair<Guard::Kind, std::string>, std::size_t> guards_;
  std::map<CallerNumber, std::size_t> user_guards_;
};

}  // namespace

std::string namespace_of(std::string_view path) {
  return std::string(path.substr(0, path.find('/', 1)));
}

PolicyPlan plan_policy(const names::core::Table& table, const std::vector<TaskNetwork>& tasks,
                       const PolicyMachine& machine) {
  return PolicyPlanner(table, machine).plan(tasks);
}

bool admits(const PolicyPlan& plan, const Guard& guard, CallerNumber caller,
            const std::string& address, std::uint16_t port) {
  if (caller != 0 && (caller == guard.own || plan.reach_all.contains(caller) ||
                      (guard.is_top_level && plan.top_level.contains(caller)))) {
    return true;
  }
  return std::ranges::any_of(guard.rules, [&](const auto& rule) {
    const auto& [ports, callers] = rule;
    return ports.contains(port) &&
           (callers.everybody ||
            (caller != 0 ? callers.all_namespaces || callers.numbers.contains(caller)
                         : std::ranges::any_of(callers.networks, [&address](const auto& network) {
                             return names::core::covers_address(network, address);
                           })));
  });
}

}  // namespace synod::dataplane
