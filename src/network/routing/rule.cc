#include "network/routing/rule.h"

#include <algorithm>

#include "network/names/core/callers.h"

namespace synod::routing {

const Backend* next_backend(const Rule& rule) {
  constexpr std::uint32_t golden_ratio = 0x9e3779b9;
  std::uint64_t total = 0;
  for (const Backend& backend : rule.backends) {
    total += backend.weight;
  }
  rule.turn += golden_ratio;
  std::uint64_t point = total * rule.turn >> 32;
  for (const Backend& backend : rule.backends) {
    if (point < backend.weight) {
      return &backend;
    }
    point -= backend.weight;
  }
  return nullptr;
}

const Backend* fallback_of(const Rule& rule) {
  return !rule.backends.empty() && rule.backends.back().is_fallback ? &rule.backends.back()
                                                                    : nullptr;
}

bool admits(const Rule& rule, std::string_view client_address) {
  constexpr std::string_view mapped = "::ffff:";
  client_address.remove_prefix(client_address.starts_with(mapped) ? mapped.size() : 0);
  const text::IpAddress address =
      text::parse_ip_address(client_address).value_or(text::IpAddress());
  return rule.allowed_clients.empty() ||
         std::ranges::any_of(rule.allowed_clients,
                             [&address](const auto& range) { return range.contains(address); });
}

std::optional<std::size_t> port_index(const names::core::App* app, std::uint32_t number) {
  for (std::size_t i = 0; app != nullptr && i < app->ports.size(); ++i) {
    if (app->ports[i].number == number && app->ports[i].protocol != "udp") {
      return i;
    }
  }
  return std::nullopt;
}

bool evades_callers(const names::core::App* parent, const names::core::App& backend,
                    std::size_t port) {
  const auto admitted =
      backend.labels.empty() ? std::nullopt : names::core::admitted_callers(backend);
  if (!admitted) {
    return false;
  }
  if (parent != nullptr) {
    return names::core::admitted_callers(*parent) != admitted;
  }
  const auto open = backend.labels.find("ingress.port");
  return open == backend.labels.end() || open->second != backend.ports[port].name;
}

bool may_retry(const Rule& rule, const Match& match, std::string_view method) {
  return rule.retry.attempts > 0 &&
         (!match.method.empty() || std::ranges::contains(idempotent_methods, method));
}

std::string changed_target(const UrlChange& change, const Match& match, std::string_view target) {
  if (!change.path) {
    return std::string(target);
  }
  const std::size_t replaced = !change.replaces_prefix ? target.find('?')
                               : match.path == "/"     ? 0
                                                       : match.path.size();
  std::string changed =
      *change.path + std::string(target.substr(std::min(replaced, target.size())));
  return changed.starts_with('/') ? changed : "/" + changed;
}

std::string redirect_origin(const UrlChange& change, std::string_view host, bool is_https) {
  const std::string scheme = !change.scheme.empty() ? change.scheme : is_https ? "https" : "http";
  const std::size_t colon =
      host.ends_with(']') ? host.size() : std::min(host.rfind(':'), host.size());
  const std::string port = change.port != 0        ? ":" + std::to_string(change.port)
                           : change.scheme.empty() ? std::string(host.substr(colon))
                                                   : "";
  return scheme + "://" + (change.host.empty() ? std::string(host.substr(0, colon)) : change.host) +
         (port == (scheme == "https" ? ":443" : ":80") ? "" : port);
}

}  // namespace synod::routing
