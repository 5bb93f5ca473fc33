// Who may connect to the tasks of a namespace or an app, and the rows of the table that say so.
//
// Source  docs/network-policy.md, docs/formats/names.md.
// Purity  Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::names::core {

struct PortSpan {
  std::uint16_t first = 0;  // 0: all ports
  std::uint16_t last = 0;

  bool contains(std::uint32_t port) const { return first == 0 || (first <= port && port <= last); }
  friend auto operator<=>(const PortSpan&, const PortSpan&) = default;
};
// "5432", "9000-9100"
std::string to_string(const PortSpan& span);
std::optional<PortSpan> parse_port_span(std::string_view text);

struct AllowRule {
  std::string from;  // "/pay"; "/" for all namespaces; "10.1.0.0/16" outside the cluster
  PortSpan ports = {};

  bool is_of_namespaces() const { return from.starts_with('/'); }
  friend auto operator<=>(const AllowRule&, const AllowRule&) = default;
};

// FROM or FROM:PORTS. The error is for whoever wrote it.
Result<AllowRule> parse_allow_rule(std::string_view text);
std::string to_string(const AllowRule& rule);
// Of a list with commas. What is no rule allows nothing.
std::vector<AllowRule> allow_rules_in(std::string_view list);

// Whether the address or range lies in it.
bool covers_address(std::string_view range, std::string_view address);
inline constexpr char link_local_range[] = "169.254.0.0/16";

// No app has such a name, so these rows take nobody's DNS name. The path follows: "/shop".
inline constexpr std::string_view namespace_rows = "@@namespace";
inline constexpr std::string_view app_rule_rows = "@@allow";

// Their labels.
inline constexpr char user_label[] = "user";
inline constexpr char allow_from_label[] = "allow_from";
inline constexpr char reaches_label[] = "reaches";
inline constexpr char top_level_label[] = "top_level";
inline constexpr char published_label[] = "published";

}  // namespace synod::names::core
