#include "network/dataplane/tunnel_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <ranges>

#include "network/dataplane/overlay.h"
#include "network/dataplane/tunnel.sh.h"
#include "network/names/core/allow_rules.h"
#include "network/names/core/tunnel_keys.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::dataplane {
namespace {

constexpr std::size_t tunnel_key_size = 32;

// As `wg` writes it; "": it is no key.
std::string key_for_wg(const std::string& announced) {
  const auto bytes = text::from_base64url(announced);
  return bytes && bytes->size() == tunnel_key_size ? text::to_base64(*bytes) : "";
}

bool is_reachable_address(const std::string& address) {
  const std::uint32_t number = names::core::parse_ipv4(address).value_or(0);
  return number != 0 && number >> 24 != 127;
}

}  // namespace

TunnelPlan plan_tunnel(const names::core::Table& table, const TunnelOptions& options) {
  TunnelPlan plan;
  plan.task_ports.insert_range(options.task_ports);
  const auto take = [&plan](std::string_view announced) {
    const auto parts = text::split(announced, '.');
    for (const std::string_view ports : parts | std::views::drop(1)) {
      if (const auto span = names::core::parse_port_span(ports)) {
        plan.task_ports.emplace(span->first, span->last);
      }
    }
    return key_for_wg(std::string(parts.empty() ? "" : parts.front()));
  };
  // Of the agents that share a machine, only one has the overlay.
  std::map<std::string, std::optional<std::string>> announced;
  for (auto row = table.rows().lower_bound(agent_rows);
       row != table.rows().end() && row->first.starts_with(agent_rows); ++row) {
    const auto& labels = row->second.app.labels;
    for (const auto& [id, agent] : row->second.instances) {
      if (!is_reachable_address(agent.address)) {
        continue;
      }
      plan.names[agent.address] = agent.host;
      std::optional<std::string>& key = announced[agent.address];
      if (const auto label = labels.find(names::core::tunnel_key_label(id));
          label != labels.end()) {
        key = take(label->second);
      }
    }
  }
  if (const names::core::Row* row = table.find(names::core::unreachable_keys_row)) {
    for (const auto& [id, words] : row->app.labels) {
      const std::size_t blank = words.find(' ');
      if (const std::string address = words.substr(0, blank); is_reachable_address(address)) {
        announced.try_emplace(address, take(words.substr(blank + 1)));
      }
    }
  }
  const auto own = announced.extract(options.machine);
  plan.is_listed_without_key = !own.empty() && !own.mapped();
  std::set<std::string> taken{"", key_for_wg(options.public_key)};
  for (const auto& [machine, key] : announced) {
    (key && !plan.is_listed_without_key ? plan.encrypted : plan.plaintext).insert(machine);
    if (key && taken.insert(*key).second) {
      plan.keys[machine] = *key;
    }
  }
  return plan;
}

std::string tunnel_announcement(const TunnelOptions& options) {
  std::string text = options.public_key;
  for (const auto& [first, last] : options.task_ports) {
    text += fmt::format(".{}-{}", first, last);
  }
  return options.public_key.empty() ? "" : text;
}

bool changes_nodes(const names::core::Change& change) {
  return std::ranges::any_of(change.apps, [](const auto& one) {
    return one.name.starts_with(agent_rows) || one.name == names::core::unreachable_keys_row;
  });
}

std::string tunnel_rules(const TunnelPlan& plan) {
  constexpr std::pair<std::uint64_t, std::uint64_t> drbd_ports{17000, 17999};
  // Namespaces' users lie above the 16 bits of ordinary accounts.
  std::string rules = fmt::format(
      "pref 8479 fwmark {0:#x}/{0:#x} lookup {1}\n"
      "pref 8480 fwmark {2:#x}/{2:#x} lookup 8488\n"
      "pref 8480 uidrange 65536-4294967294 lookup 8488\n",
      first_packet_mark, overlay_port, tunnel_mark);
  // A client's own port may lie in the tasks' range, and a broken tunnel must cost no quorum.
  for (const int port : {2181, 2888, 5050, 5051, 8080, int{tunnel_port}}) {
    rules += fmt::format("pref 8481 sport {0} goto 8483\npref 8481 dport {0} goto 8483\n", port);
  }
  std::set<std::pair<std::uint64_t, std::uint64_t>> ranges{
      {overlay_port, overlay_port}, {tunnel_probe_port, tunnel_probe_port}, drbd_ports};
  for (const auto& [first, last] : plan.task_ports) {
    // The kernel takes neither 0 nor 65535.
    ranges.emplace(std::clamp<std::uint64_t>(first, 1, 65534),
                   std::clamp<std::uint64_t>(last, 1, 65534));
  }
  for (const auto& [first, last] : ranges) {
    rules += fmt::format(
        "pref 8482 sport {0}-{1} lookup 8488\npref 8482 dport {0}-{1} lookup 8488\n", first, last);
  }
  return rules;
}

std::string tunnel_script(const TunnelOptions& options, const TunnelPlan& plan, Departed departed) {
  std::string keys;
  for (const auto& [machine, key] : plan.keys) {
    keys += fmt::format("peer {} {}\n", key, machine);
  }
  // Machines that share /run, as in containers, need different names for wireguard-go's sockets.
  const std::uint32_t number = names::core::parse_ipv4(options.machine).value_or(0);
  return fmt::format(
      "{}\n"
      "machine={} device=wgsynod{:08x} device_address={} public_key={}\n"
      "port={} overlay_port={} overhead={} keeps_departed={:d}\n"
      "encrypted='{}'\nplaintext='{}'\nkeys='{}'\nrules='{}'\n"
      "install_tunnel \"$1\" </dev/null\n",
      tunnel_sh, options.machine, number, tunnel_device_address, key_for_wg(options.public_key),
      tunnel_port, overlay_port, tunnel_overhead_bytes, departed != Departed::are_forgotten,
      fmt::join(plan.encrypted, " "), fmt::join(plan.plaintext, " "), keys, tunnel_rules(plan));
}

std::string tunnel_removal_script() { return std::string(tunnel_sh) + "\nremove_tunnel\n"; }

}  // namespace synod::dataplane
