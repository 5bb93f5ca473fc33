#include "orchestration/controllers/duties/core/ingress_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::duties {
namespace {

constexpr int claims_until_yield = 4;
constexpr int unheld_ticks_max = 6;

// Without leading zeros, which other programs read as octal.
std::optional<std::uint32_t> decimal(std::string_view text, std::uint32_t most) {
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number <= most && std::to_string(number) == text ? std::optional(number) : std::nullopt;
}

std::optional<std::uint32_t> parse_ipv4(std::string_view address) {
  const auto parts = text::split(address, '.');
  std::uint32_t bits = 0;
  for (const std::string_view part : parts) {
    const auto byte = decimal(part, 255);
    if (!byte || parts.size() != 4) {
      return std::nullopt;
    }
    bits = (bits << 8U) | *byte;
  }
  return bits;
}

}  // namespace

void CutOffWatch::on_tick(bool is_claimed, bool is_held) {
  unheld_ticks_ = must_yield() && !is_claimed && !is_held ? unheld_ticks_ + 1 : 0;
  claims_ += is_claimed && !must_yield() ? 1 : 0;
  if (unheld_ticks_ == unheld_ticks_max) {
    *this = {};
  }
}

bool CutOffWatch::must_yield() const { return claims_ >= claims_until_yield; }

bool is_ipv4(std::string_view address) { return parse_ipv4(address).has_value(); }

bool is_in_network(std::string_view address, std::string_view network) {
  const auto parts = text::split(network, '/');
  const auto bits = parse_ipv4(address);
  const auto own = parse_ipv4(parts.front());
  const auto length = decimal(parts.back(), 30);
  if (!bits || !own || !length) {
    return false;
  }
  const std::uint32_t hosts = UINT32_MAX >> *length;
  return (*bits | hosts) == (*own | hosts) && (*bits & hosts) != 0 && (*bits & hosts) != hosts;
}

IngressSetting choose_hosts(IngressSetting setting, const IngressNodes& nodes) {
  const auto is_removed = [&nodes](const std::string& host) { return !nodes.contains(host); };
  std::erase_if(setting.hosts, is_removed);
  std::erase_if(setting.peers, is_removed);
  for (const auto& [host, node] : nodes) {
    const bool is_trusted =
        !setting.is_exclusive || node.is_control_plane || setting.hosts.contains(host);
    const bool matches = setting.attribute.empty() ? node.is_control_plane
                         : node.attributes
                             ? is_trusted && node.attributes->contains(setting.attribute)
                             : setting.hosts.contains(host);
    if (setting.is_enabled && matches && !node.is_leaving) {
      setting.hosts.insert(host);
    } else {
      setting.hosts.erase(host);
    }
    // A spare hears the holder from the moment of its promotion.
    if (setting.is_enabled && (matches || (node.is_spare && setting.attribute.empty()))) {
      setting.peers.insert(host);
    }
  }
  return setting;
}

bool has_all_ingresses(const IngressSetting& setting, const IngressNodes& nodes) {
  return std::ranges::none_of(nodes, [&setting](const auto& one) {
    return one.second.report && one.second.report->serves && !setting.hosts.contains(one.first);
  });
}

std::string why_cannot_hold(const std::string& address, const IngressReport& report) {
  if (!report.has_keepalived) {
    return "lacks keepalived (apt install keepalived)";
  }
  const bool is_near = std::ranges::any_of(
      report.networks, [&address](const auto& network) { return is_in_network(address, network); });
  return is_near ? "" : "is on no network that contains " + address;
}

std::string why_refused(const IngressSetting& setting, const IngressNodes& nodes) {
  std::vector<std::string> reasons;
  for (const auto& [host, node] : nodes) {
    const IngressReport report = node.report.value_or(IngressReport());
    const auto is_own = [&setting](const auto& one) {
      return one.starts_with(setting.address + "/");
    };
    if (host == setting.address || std::ranges::any_of(report.networks, is_own)) {
      return fmt::format("{} belongs to {}: choose an unused address", setting.address, node.name);
    }
    const std::string why = !setting.hosts.contains(host) ? ""
                            : !node.report                ? "is down"
                            : !report.has_units           ? "was not installed from the package"
                            : setting.address.empty()     ? ""
                                                      : why_cannot_hold(setting.address, report);
    if (!why.empty()) {
      reasons.push_back(node.name + " " + why);
    }
  }
  return setting.hosts.empty() ? "no node has the attribute " + setting.attribute
                               : fmt::to_string(fmt::join(reasons, "; "));
}

std::optional<std::string> why_taken(const IngressSetting& setting, const IngressNodes& nodes) {
  // A node may still hold it for an earlier setting.
  const auto is_foreign = [&nodes](const std::string& mac) {
    return std::ranges::none_of(nodes, [&mac](const auto& one) {
      return one.second.report && one.second.report->macs.contains(mac);
    });
  };
  for (const auto& [host, node] : nodes) {
    if (!setting.hosts.contains(host) || !node.report || node.report->macs.empty()) {
      continue;
    }
    const std::optional<AddressProbe>& probe = node.report->probe;
    if (!probe) {
      return std::nullopt;
    }
    const auto other = std::ranges::find_if(probe->holders, is_foreign);
    const std::string why = probe->is_gateway               ? "is a gateway of " + node.name
                            : probe->is_name_server         ? "is a name server of " + node.name
                            : other != probe->holders.end() ? "belongs to the machine " + *other
                                                            : "";
    if (!why.empty()) {
      return fmt::format("{} {}: choose an unused address", setting.address, why);
    }
  }
  return "";
}

std::string ingress_problem(const IngressSetting& setting, const IngressNodes& nodes) {
  std::vector<std::string> holders;
  bool is_any_silent = false;
  for (const auto& [host, node] : nodes) {
    const bool is_chosen = setting.hosts.contains(host);
    if (!node.report) {
      is_any_silent |= is_chosen;
      continue;
    }
    if (!node.report->problem.empty()) {
      return fmt::format("the ingress node {} {}", node.name, node.report->problem);
    }
    if (is_chosen && !node.report->serves) {
      return fmt::format("the ingress of {} is down (there: journalctl -u synod-ingress)",
                         node.name);
    }
    if (node.report->holds_address) {
      holders.push_back(node.name);
    }
  }
  if (setting.is_enabled && setting.hosts.empty()) {
    return "no node runs the ingress";
  }
  if (holders.size() > 1) {
    return fmt::format("{} each hold {}: allow VRRP (IP protocol 112) between them",
                       fmt::join(holders, " and "), setting.address);
  }
  return holders.empty() && !setting.address.empty() && !is_any_silent
             ? fmt::format("no node holds {} (on one: journalctl -u synod-address)",
                           setting.address)
             : "";
}

}  // namespace synod::duties
