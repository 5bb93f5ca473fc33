#include "network/dataplane/policy_rules.h"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

#include "network/dataplane/overlay.h"
#include "network/dataplane/policy_chains.nft.h"
#include "network/dataplane/tunnel_plan.h"
#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"
#include "platform/ports/sockets/link_groups.h"

namespace synod::dataplane {
namespace {

// In a connection's mark, above the number.
constexpr std::uint32_t of_a_task = 0x2000000;
constexpr std::uint32_t caller_bits = of_a_task | 0xffff;
constexpr std::uint32_t by_a_rule = 0x4000000;  // which may go, so each packet is checked
constexpr std::uint32_t is_refused = 0x8000000;
// In a packet's mark.
constexpr std::uint32_t is_encapsulated = 0x4000000;

// `nft list ruleset` must print what nft reads again. Release 1.0.6 does not if a connection's
// port is looked up in an anonymous set, or without a single protocol.
constexpr char policy_sets[] = R"nft(table inet synod_policy {
  set denied {
    type mark . mark . ipv4_addr . ipv4_addr . inet_service
    size 256; flags dynamic, timeout; timeout 5m
  }
  set version { type mark; }
  set peers { type ipv4_addr; }
  set assigned { type inet_service; }
  map ports { type inet_service : verdict; }
}
flush table inet synod_policy
flush set inet synod_policy version
flush set inet synod_policy peers
flush set inet synod_policy assigned
flush map inet synod_policy ports
)nft";

std::string mark_of(CallerNumber number) {
  return fmt::format("{:#x}", number == 0 ? 0 : of_a_task | number);
}

std::string element_of(const std::string& interface) { return "\"" + interface + "\""; }

std::string element_of(const UserSpan& span) {
  return span.first == span.last ? std::to_string(span.first)
                                 : fmt::format("{}-{}", span.first, span.last);
}

std::string goto_guard(std::size_t index) { return fmt::format("goto guard_{}", index); }

// `head` { ELEMENTS } `tail`, or nothing if there are none.
std::string line_with(std::string_view head, auto&& elements, std::string_view tail = "") {
  return std::ranges::empty(elements)
             ? ""
             : fmt::format("    {} {{ {} }} {}\n", head, fmt::join(elements, ", "), tail);
}

auto pairs_of(const auto& map, auto key, auto value) {
  return map | std::views::transform([key, value](const auto& pair) {
           return fmt::format("{} : {}", key(pair.first), value(pair.second));
         });
}

std::string guard_chain(const PolicyPlan& plan, const Guard& guard, std::size_t index) {
  const std::string caller = fmt::format("ct mark & {:#x}", caller_bits);
  const auto marks = std::views::transform(mark_of);
  std::string text = fmt::format("  chain guard_{} {{\n", index);
  if (guard.own != 0) {
    text += fmt::format("    {} == {} accept\n", caller, mark_of(guard.own));
  }
  text += fmt::format("    ct mark set ct mark | {:#x}\n", by_a_rule);
  text += guard.is_top_level && !plan.top_level.empty() ? "    jump top_level\n" : "";
  text += line_with(caller, plan.reach_all | marks, "accept");
  for (const auto& [span, callers] : guard.rules) {
    std::vector<std::string> endings{"accept"};
    if (span.first != 0) {
      endings = {fmt::format("meta l4proto tcp ct original proto-dst {} accept", to_string(span)),
                 fmt::format("meta l4proto udp ct original proto-dst {} accept", to_string(span))};
    }
    for (const std::string& ending : endings) {
      text += callers.everybody ? "    " + ending + "\n" : "";
      text += callers.all_namespaces
                  ? fmt::format("    ct mark & {:#x} != 0 {}\n", of_a_task, ending)
                  : line_with(caller, callers.numbers | marks, ending);
      text += line_with(fmt::format("ct mark & {:#x} == 0 ct original ip saddr", of_a_task),
                        callers.networks, ending);
    }
  }
  return text + fmt::format("    meta mark set {:#x} goto deny\n  }}\n", guard_id(guard));
}

std::string guard_chains(const PolicyPlan& plan) {
  std::string text = "  chain top_level {\n" +
                     line_with(fmt::format("ct mark & {:#x}", caller_bits),
                               plan.top_level | std::views::transform(mark_of), "accept") +
                     "  }\n";
  for (std::size_t i = 0; i < plan.guards.size(); ++i) {
    text += guard_chain(plan, plan.guards[i], i);
  }
  return text;
}

std::uint32_t number_in(std::string_view word) {
  const bool is_hexadecimal = word.starts_with("0x");
  std::uint32_t number = 0;
  std::from_chars(word.begin() + (is_hexadecimal ? 2 : 0), word.end(), number,
                  is_hexadecimal ? 16 : 10);
  return number;
}

}  // namespace

std::uint32_t guard_id(const Guard& guard) {
  return crc32c(static_cast<std::uint32_t>(guard.kind), guard.path) | 1;
}

std::string policy_rules(const PolicyPlan& plan, const std::set<std::string>& tunnel_peers) {
  const auto hex = [](std::uint32_t mark) { return fmt::format("{:#x}", mark); };
  const auto element = [](const auto& key) { return element_of(key); };
  std::set<CallerNumber> known(std::from_range, std::views::values(plan.namespaces));
  known.insert(0);
  std::string link_local;
  for (const auto& [number, networks] : plan.link_local) {
    link_local +=
        line_with(fmt::format("ct mark & 0xffff == {} ip daddr", number), networks, "return");
  }
  const std::string add = "add element inet synod_policy ";
  return policy_sets +
         fmt::format(
             policy_chains_nft, fmt::arg("task", hex(of_a_task)),
             fmt::arg("by_rule", hex(by_a_rule)), fmt::arg("refused", hex(is_refused)),
             fmt::arg("encapsulated", hex(is_encapsulated)),
             fmt::arg("through_overlay", hex(first_packet_mark | tunnel_mark)),
             fmt::arg("unknown", unknown_caller), fmt::arg("task_unknown", mark_of(unknown_caller)),
             fmt::arg("internal", ports::internal_link_group),
             fmt::arg("overlay_port", overlay_port), fmt::arg("tunnel_port", tunnel_port),
             fmt::arg("denial",
                      "meta mark . ct mark . ct original ip saddr . ip daddr . "
                      "ct original proto-dst"),
             fmt::arg("known", fmt::join(known, ", ")), fmt::arg("guards", guard_chains(plan)),
             fmt::arg("link_local_range", names::core::link_local_range),
             fmt::arg("link_local", link_local),
             fmt::arg("users", line_with("ct mark set meta skuid map",
                                         pairs_of(plan.users, element, mark_of), "goto leaving")),
             fmt::arg("interfaces", line_with("ct mark set iifname map",
                                              pairs_of(plan.interfaces, element, mark_of))),
             fmt::arg("by_interface",
                      line_with("oifname vmap", pairs_of(plan.by_interface, element, goto_guard))),
             fmt::arg("by_virtual_ip",
                      line_with("ip daddr vmap",
                                pairs_of(plan.by_virtual_ip, std::identity(), goto_guard))),
             fmt::arg("by_user",
                      line_with("meta skuid vmap", pairs_of(plan.by_user, element, goto_guard)))) +
         line_with(add + "peers", tunnel_peers) +
         line_with(add + "assigned", std::views::keys(plan.by_port)) +
         line_with(add + "ports", pairs_of(plan.by_port, std::identity(), goto_guard));
}

std::string version_of(std::string_view rules) {
  return fmt::format("{{ {:#010x} }}", crc32c(0, rules));
}

std::string with_version(const std::string& rules) {
  return rules + "add element inet synod_policy version " + version_of(rules) + "\n";
}

std::vector<Denial> denials_in(std::string_view listing) {
  const std::vector<std::string_view> words = text::fields(listing, " \t\n,{}");
  std::vector<Denial> denials;
  // GUARD . MARK . FROM . TO . PORT
  for (const auto& at : words | std::views::slide(9)) {
    if (at[0].starts_with("0x") && at[2].starts_with("0x") && at[7] == ".") {
      const std::uint32_t mark = number_in(at[2]);
      denials.push_back(
          {number_in(at[0]), static_cast<CallerNumber>((mark & of_a_task) != 0 ? mark : 0),
           std::string(at[4]), std::string(at[6]), static_cast<std::uint16_t>(number_in(at[8]))});
    }
  }
  return denials;
}

}  // namespace synod::dataplane
