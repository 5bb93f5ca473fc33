#include "cli/upgrade/seen_callers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "coordination/election/election.h"
#include "network/names/core/allow_rules.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/network_limits.h"
#include "platform/base/text/strings.h"
#include "server/calls/zk_connection.h"
#include "server/config/secret_file.h"
#include "server/node/node_file.h"

namespace synod::cli {
namespace {

// A namespace's limits have room for 100 entries in all.
constexpr std::size_t rules_with_ports_max = 40;

std::string_view quoted_after(std::string_view line, std::string_view start) {
  const std::size_t at = line.find(start);
  line.remove_prefix(at == std::string_view::npos ? line.size() : at + start.size());
  return line.substr(0, line.find('"'));
}

std::string namespace_of_caller(std::string_view app) {
  const std::string_view name = app.substr(1);
  if (!name.starts_with(services::core::run_prefix)) {
    return access::top_of(app);
  }
  const std::string_view run = name.substr(services::core::run_prefix.size());
  return access::top_of(access::place_of_job(run.substr(0, run.rfind('-'))));
}

// By the paths that have a virtual IP.
std::map<std::string, std::set<std::uint32_t>, std::less<>> service_ports(const json::Value& apps) {
  constexpr std::uint32_t ensemble_port = 2181;
  std::map<std::string, std::set<std::uint32_t>, std::less<>> ports;
  for (const json::Value& one : apps.items()) {
    const std::string id(one["id"].as_string());
    if (const json::Value* ensemble = one["labels"].find(services::core::ensemble_label)) {
      ports[access::place_of_app(ensemble->as_string())] = {ensemble_port};
    }
    for (const services::core::Port& port : services::app_from_json(one).value_or({}).ports) {
      if (port.number != 0) {
        ports[id].insert(port.number);
        ports[id + "/replicas"].insert(port.number);
      }
    }
  }
  return ports;
}

}  // namespace

AllowedCallers seen_callers(std::string_view metrics, const json::Value& apps) {
  const auto ports = service_ports(apps);
  AllowedCallers with_ports;
  AllowedCallers whole;
  for (const std::string_view line : text::split(metrics, '\n')) {
    const std::string_view from = quoted_after(line, "from=\"");
    const auto to = ports.find(quoted_after(line, "to=\""));
    if (!line.starts_with("synod_calls_total{") || !from.starts_with('/') || to == ports.end()) {
      continue;
    }
    const std::string caller = namespace_of_caller(from);
    if (const std::string target = access::top_of(to->first); caller != target) {
      whole[target].insert(caller);
      for (const std::uint32_t port : to->second) {
        with_ports[target].insert(fmt::format("{}:{}", caller, port));
      }
    }
  }
  for (auto& [target, rules] : with_ports) {
    rules = rules.size() > rules_with_ports_max ? whole[target] : rules;
  }
  return with_ports;
}

Status add_listed_callers(std::string_view text, AllowedCallers* callers) {
  for (const std::string_view line : text::split(text, '\n')) {
    const auto words = text::fields(line.substr(0, line.find('#')), " \t\r,");
    const auto wrong = [line](const std::string& why) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("{}: {}: {}", allowed_callers_path, text::trim(line), why)};
    };
    if (words.empty()) {
      continue;
    }
    const auto target = names::core::parse_allow_rule(words.front());
    if (words.size() == 1 || !target || !target->is_of_namespaces() || target->from == "/" ||
        target->ports.first != 0) {
      return wrong("expected a namespace and its callers, such as /shop 10.1.0.0/16");
    }
    for (const std::string_view word : words | std::views::drop(1)) {
      const auto rule = names::core::parse_allow_rule(word);
      if (!rule) {
        return wrong(rule.error().message);
      }
      (*callers)[target->from].insert(to_string(*rule));
    }
  }
  return {};
}

std::vector<DefaultChange> changes_for_callers(const AllowedCallers& callers,
                                               const json::Value& apps) {
  std::vector<DefaultChange> changes;
  if (!apps.items().empty()) {
    changes.push_back({fmt::format(
        "tasks will refuse other namespaces, and machines that are no nodes, except at published "
        "ports. Calls that were counted at virtual IPs stay allowed. Write all others into {}, "
        "such as `/shop 10.1.0.7` for a load balancer. A cloud's metadata service will need the "
        "limit reaches (docs/network-policy.md)",
        allowed_callers_path)});
  }
  for (const auto& [target, rules] : callers) {
    changes.push_back(
        {fmt::format("{} will get the limit allow_from={}", target, fmt::join(rules, ","))});
  }
  return changes;
}

Status store_allowed_callers(Session& session, const Target& target,
                             const AllowedCallers& callers) {
  if (callers.empty()) {
    return {};
  }
  constexpr Duration timeout = Duration::seconds(20);
  SYNOD_TRY_ASSIGN(zkclient::ConnectString zk, zkclient::parse_connect_string(target.zk));
  zk.digest = read_secret(NodePaths("").login);
  ZkConnection connection(session, target, {timeout, "digest:" + zk.digest});
  if (auto failure = connection.connect()) {
    return *std::move(failure);
  }
  const auto plan = [&callers](const access::Book& book) -> Result<rights::Writes> {
    access::LimitsBook limits = access::network_part(book.limits);
    for (const auto& [path, rules] : callers) {
      std::set<std::string> all = rules;
      all.insert_range(limits.places[path].allow_from.value_or({}));
      limits.places[path].allow_from.emplace(std::from_range, all);
    }
    return rights::Writes{{access::network_limits_node, Bytes(access::record_of(limits))}};
  };
  rights::Keeper keeper(session.lane(), connection.client(), zk.path + rights::records_path,
                        election::private_acl_for(zk), [](const auto&) {});
  keeper.start();
  std::optional<Status> stored;
  keeper.change(plan, [&stored](const Status& status) { stored = status; });
  connection.turn_until([&stored] { return stored.has_value(); }, timeout);
  connection.leave();
  return stored.value_or(Error{ErrorCode::timed_out, "the allowed callers were not stored"});
}

}  // namespace synod::cli
