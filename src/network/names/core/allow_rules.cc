#include "network/names/core/allow_rules.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "network/names/core/ip_range.h"
#include "platform/base/text/strings.h"

namespace synod::names::core {
namespace {

constexpr std::string_view all_addresses = "0.0.0.0/0";

std::optional<IpRange> range_or_address(std::string_view text) {
  const auto address = parse_ipv4(text);
  return address ? IpRange{*address, 32} : parse_ip_range(text);
}

bool is_namespace_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '_' || c == '.';
}

}  // namespace

std::optional<PortSpan> parse_port_span(std::string_view text) {
  const auto read = [](std::string_view digits, std::uint16_t* port) {
    const auto [end, error] = std::from_chars(digits.begin(), digits.end(), *port);
    return error == std::errc() && end == digits.end() && *port != 0;
  };
  const std::size_t dash = text.find('-');
  PortSpan span;
  const bool is_read =
      read(text.substr(0, dash), &span.first) &&
      read(dash == std::string_view::npos ? text : text.substr(dash + 1), &span.last);
  return is_read && span.first <= span.last ? std::optional(span) : std::nullopt;
}

std::string to_string(const PortSpan& span) {
  return std::to_string(span.first) +
         (span.last == span.first ? "" : "-" + std::to_string(span.last));
}

Result<AllowRule> parse_allow_rule(std::string_view text) {
  const auto wrong = [text](const std::string& why) {
    return Error{ErrorCode::invalid_argument, "\"" + std::string(text) + "\" " + why};
  };
  const std::size_t colon = text.find(':');
  AllowRule rule{std::string(text::trim(text.substr(0, colon)))};
  if (rule.from.size() > 1 && rule.is_of_namespaces() && rule.from.ends_with('/')) {
    rule.from.pop_back();
  }
  if (const std::size_t slash = rule.from.find('/', 1);
      rule.is_of_namespaces() && slash != std::string::npos &&
      std::ranges::all_of(rule.from.substr(1, slash - 1), is_namespace_character)) {
    return wrong("lies within a namespace, whose tasks cannot be told apart: write " +
                 rule.from.substr(0, slash));
  }
  if (rule.is_of_namespaces() ? !std::ranges::all_of(rule.from.substr(1), is_namespace_character)
                              : rule.from != all_addresses && !range_or_address(rule.from)) {
    return wrong(
        "is neither a namespace such as /pay, nor / for all of them, nor an IPv4 address or "
        "network such as 10.1.0.0/16");
  }
  if (colon != std::string_view::npos) {
    const auto ports = parse_port_span(text::trim(text.substr(colon + 1)));
    if (!ports) {
      return wrong("has no port such as 5432, or range such as 9000-9100");
    }
    rule.ports = *ports;
  }
  return rule;
}

std::string to_string(const AllowRule& rule) {
  return rule.from + (rule.ports == PortSpan() ? "" : ":" + to_string(rule.ports));
}

std::vector<AllowRule> allow_rules_in(std::string_view list) {
  std::vector<AllowRule> rules;
  for (const std::string_view item : text::fields(list, ",")) {
    if (auto rule = parse_allow_rule(item)) {
      rules.push_back(*std::move(rule));
    }
  }
  return rules;
}

bool covers_address(std::string_view range, std::string_view address) {
  const auto outer = range_or_address(range);
  const auto inner = range_or_address(address);
  return inner && (range == all_addresses ||
                   (outer && outer->prefix <= inner->prefix && outer->overlaps(*inner)));
}

}  // namespace synod::names::core
