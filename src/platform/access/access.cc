#include "platform/access/access.h"

#include <algorithm>

#include "platform/base/text/strings.h"
#include "platform/ports/socket_path.h"

namespace synod::access {
namespace {

// "[::1]:80" -> "::1", "h:80" -> "h", without a final dot.
std::string_view name_in(std::string_view host) {
  if (host.starts_with('[')) {
    return host.substr(1, std::min(host.find(']'), host.size()) - 1);
  }
  host = host.substr(0, host.find(':'));
  return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}

bool is_numeric(std::string_view host) {
  const bool v6 = host.starts_with('[');
  const std::string_view name = name_in(host);
  return !name.empty() && std::all_of(name.begin(), name.end(), [v6](char c) {
    const bool digit = (c >= '0' && c <= '9') || c == '.';
    const bool hex = (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || c == ':' || c == '%';
    return digit || (v6 && hex);
  });
}

std::string no_certificate(const Caller& caller) {
  return "On this server" + (caller.host.empty() ? "" : " at https://" + std::string(caller.host)) +
         " a client certificate is required: pass it to synod with --tls=FILE, or import NAME.p12 "
         "into the browser; `synod tls client NAME` creates both";
}

}  // namespace

std::string_view to_string(Right right) {
  switch (right) {
    case Right::execute: return "execute";
    case Right::take_part: return "take part";
    case Right::see: return "see";
    case Right::read: return "read";
    case Right::change: return "change";
    case Right::enter: return "enter";
    case Right::own: return "own";
  }
  return "";
}

bool is_own_host(std::string_view host, const std::vector<std::string>& names) {
  constexpr std::string_view below = ".localhost";
  const std::string_view name = name_in(host);
  return is_numeric(host) || text::equals_ignoring_case(name, "localhost") ||
         (name.size() > below.size() &&
          text::equals_ignoring_case(name.substr(name.size() - below.size()), below)) ||
         std::any_of(names.begin(), names.end(), [name](const std::string& own) {
           return text::equals_ignoring_case(name, name_in(own));
         });
}

std::optional<std::string> distrust_page(const Caller& caller, bool on_loopback,
                                         const std::vector<std::string>& names) {
  // Programs may call us as they like: a tunnel, a proxy or the hosts file has names of its own.
  if (on_loopback && caller.is_browser && !caller.host.empty() &&
      !is_own_host(caller.host, names)) {
    return "This server listens on loopback only, and \"" + std::string(name_in(caller.host)) +
           "\" is not a host name that browsers may use for it; --hostname adds one";
  }
  // JSONP: who includes it reads it.
  if (on_loopback && caller.is_foreign_script) {
    return "Cross-origin reads are not allowed";
  }
  if (!caller.origin || caller.only_reads || caller.same_origin) {
    return std::nullopt;
  }
  const std::size_t scheme = caller.origin->find("://");
  if (!caller.host.empty() && scheme != std::string_view::npos &&
      text::equals_ignoring_case(caller.origin->substr(scheme + 3), caller.host)) {
    return std::nullopt;
  }
  return "Cross-origin changes from " + std::string(*caller.origin) + " are not allowed";
}

std::optional<std::string> judge(const Rules& rules, const Caller& caller, Right right) {
  if (ports::is_socket_path(caller.peer.address.host)) {
    return std::nullopt;  // root, or who runs this server
  }
  if (rules.by_certificate && caller.peer.certificate_subject.empty()) {
    const bool is_executor = right == Right::execute && rules.is_own_address &&
                             rules.is_own_address(caller.peer.address);
    return is_executor ? std::nullopt : std::optional(no_certificate(caller));
  }
  if (right <= rules.strangers_may) {
    return std::nullopt;
  }
  if (rules.by_certificate) {
    return distrust_page(caller, false, rules.names);
  }
  const ports::Address& from = caller.peer.address;
  if (!ports::is_loopback(from) && !(rules.is_own_address && rules.is_own_address(from))) {
    return "without TLS callers cannot be authenticated, so this is allowed only from the server's "
           "own machine";
  }
  return distrust_page(caller, true, rules.names);
}

}  // namespace synod::access
