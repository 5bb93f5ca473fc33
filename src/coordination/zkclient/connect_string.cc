#include "coordination/zkclient/connect_string.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "platform/base/text/strings.h"

namespace synod::zkclient {
namespace {

constexpr std::uint16_t default_port = 2181;

Error bad(const std::string& text, const std::string& why) {
  // Without the text: it may hold a password.
  const std::size_t at = text.rfind('@');
  const std::string shown = at == std::string::npos ? text : "zk://..." + text.substr(at);
  return Error{ErrorCode::invalid_argument, "\"" + shown + "\": " + why};
}

Status check_path(const std::string& whole, const std::string& path) {
  if (path.contains("//")) {
    return bad(whole, "an empty name in the path");
  }
  for (const char* dots : {"/./", "/../"}) {
    if ((path + "/").contains(dots)) {
      return bad(whole, "a relative name in the path");
    }
  }
  return {};
}

// "h:2181,h2:2181"; `ports`: each of them names its port.
bool lists_servers(std::string text, bool ports) {
  text.erase(std::min(text.find('/'), text.size()));
  if (text.empty()) {
    return false;
  }
  for (const std::string_view one : text::split(text, ',')) {
    const auto server = ports::parse_host_port(std::string(one), 0);
    if (!server || (ports && server->port == 0)) {
      return false;
    }
  }
  return true;
}

// Where the @ stands that ends the credentials; npos: there are none. As in Mesos the path is cut
// off first, at the first slash, so that it may hold an @. Mesos cannot read a password with a
// slash; here the last @ ends one if servers with their ports follow it, or if nothing else makes
// sense.
std::size_t end_of_credentials(const std::string& text) {
  const std::size_t last = text.rfind('@');
  const std::size_t slash = std::min(text.find('/'), text.size());
  if (last == std::string::npos || last < slash) {
    return last;
  }
  const std::size_t before_path = text.substr(0, slash).rfind('@');
  const std::size_t servers = before_path == std::string::npos ? 0 : before_path + 1;
  const bool path_has_it =
      lists_servers(text.substr(servers), false) && !lists_servers(text.substr(last + 1), true);
  return path_has_it ? before_path : last;
}

struct TlsOption {
  std::string_view name;
  std::string& (*field)(ports::Tls& tls);
};

constexpr TlsOption tls_options[] = {
    {"ca", [](ports::Tls& tls) -> std::string& { return tls.authority_path; }},
    {"tls", [](ports::Tls& tls) -> std::string& { return tls.certificate_path; }},
    {"tls_password", [](ports::Tls& tls) -> std::string& { return tls.certificate_password.path; }},
};
constexpr std::string_view any_host = "any_host=true";
constexpr std::string_view login = "login=";

// Where the options begin, at their '?'; npos: there are none. A path may hold a '?' of its own,
// and so may a password before an @.
std::size_t begin_of_options(const std::string& text) {
  const std::size_t mark = text.rfind('?');
  if (mark == std::string::npos) {
    return mark;
  }
  const std::size_t end =
      std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", mark + 1), text.size());
  const std::string name = text.substr(mark + 1, end - mark - 1);
  const bool known = std::any_of(std::begin(tls_options), std::end(tls_options),
                                 [&](const TlsOption& o) { return o.name == name; }) ||
                     login == name + "=";
  const bool is_option = end < text.size() && text[end] == '=' && !name.empty() &&
                         (known || text.find('@', mark) == std::string::npos);
  return is_option ? mark : std::string::npos;
}

// "tls=/a&ca=/b"
Status read_options(const std::string& whole, std::string rest, ConnectString& out) {
  while (!rest.empty()) {
    const std::size_t size = std::min(rest.find('&'), rest.size());
    const std::string one = rest.substr(0, size);
    rest.erase(0, size + 1);
    const std::size_t equals = std::min(one.find('='), one.size());
    const auto* known =
        std::find_if(std::begin(tls_options), std::end(tls_options),
                     [&](const TlsOption& o) { return o.name == one.substr(0, equals); });
    if (one == any_host) {
      out.checks_hosts = false;
    } else if (one.starts_with(login) && one.size() > login.size()) {
      out.login_path = one.substr(login.size());
    } else if (known == std::end(tls_options) || equals + 1 >= one.size()) {
      return bad(whole, "unknown option \"" + one +
                            "\"; valid options are ca=FILE, tls=FILE, tls_password=FILE, "
                            "any_host=true, login=FILE");
    } else {
      known->field(out.tls) = one.substr(equals + 1);
    }
  }
  out.tls.authority_password = out.tls.certificate_password;
  if (!out.tls.enabled()) {
    const bool wanted = !out.tls.certificate_password.path.empty() || !out.checks_hosts;
    return wanted ? Status(bad(whole, "TLS needs ca=FILE or tls=FILE")) : Status();
  }
  if (out.tls.authority_path.empty()) {
    out.tls.authority_path = out.tls.certificate_path;
  }
  return {};
}

}  // namespace

Result<ConnectString> parse_connect_string(const std::string& text) {
  ConnectString result;
  std::string rest = text;
  if (const std::size_t options = begin_of_options(text); options != std::string::npos) {
    rest.erase(options);
    SYNOD_TRY(read_options(text, text.substr(options + 1), result));
  }
  if (rest.starts_with("zk://")) {
    rest.erase(0, 5);
    if (const std::size_t at = end_of_credentials(rest); at != std::string::npos) {
      result.digest = rest.substr(0, at);
      rest.erase(0, at + 1);
      if (!result.digest.contains(':')) {
        return bad(text, "expected user:password before the @");
      }
    }
  } else if (rest.contains("://")) {
    return bad(text, "expected zk://host:port,.../path or host:port,...");
  }
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  result.path = rest.substr(slash);
  while (result.path.ends_with('/')) {
    result.path.pop_back();
  }
  SYNOD_TRY(check_path(text, result.path));
  std::string servers = rest.substr(0, slash);
  while (!servers.empty()) {
    const std::size_t comma = std::min(servers.find(','), servers.size());
    const std::string one = servers.substr(0, comma);
    servers.erase(0, std::min(comma + 1, servers.size()));
    auto server = ports::parse_host_port(one, default_port);
    if (!server) {
      return bad(text, server.error().message);
    }
    result.servers.push_back(std::move(server).value());
  }
  if (result.servers.empty()) {
    return bad(text, "no servers");
  }
  return result;
}

std::string without_password(const std::string& text) {
  const std::string scheme = "zk://";
  if (!text.starts_with(scheme)) {
    return text;
  }
  const std::string rest = text.substr(scheme.size());
  const std::size_t at = end_of_credentials(rest);
  return at == std::string::npos
             ? text
             : scheme + rest.substr(0, std::min(rest.find(':'), at)) + ":..." + rest.substr(at);
}

std::vector<ports::HostPort> all_servers(const ConnectString& connect) {
  std::vector<ports::HostPort> all = connect.servers;
  if (connect.roster != nullptr) {
    for (const ports::HostPort& server : connect.roster->servers()) {
      if (!std::ranges::contains(all, server)) {
        all.push_back(server);
      }
    }
  }
  return all;
}

std::vector<ports::HostPort> member_servers(const ConnectString& connect) {
  const std::vector<ports::HostPort>& given = connect.servers;
  const auto known = connect.roster ? connect.roster->servers() : std::vector<ports::HostPort>();
  // One in common tells: of the others some have left, and some are new.
  const bool same_names = std::any_of(known.begin(), known.end(), [&](const auto& server) {
    return std::ranges::contains(given, server);
  });
  // Another name of a server has the same port. With none in common the given ones only observe.
  const bool same_ports = std::any_of(known.begin(), known.end(), [&](const auto& server) {
    return std::ranges::contains(given, server.port, &ports::HostPort::port);
  });
  const bool are_others = same_names || !same_ports || known.size() > given.size();
  return !known.empty() && are_others ? known : given;
}

std::string servers_text(const ConnectString& connect) {
  std::string text;
  for (const ports::HostPort& server : connect.servers) {
    text += (text.empty() ? "" : ",") + ports::to_string(server);
  }
  return text;
}

namespace {

std::string options_text(const ConnectString& connect) {
  std::string text;
  char before = '?';
  ports::Tls tls = connect.tls;
  for (const TlsOption& option : tls_options) {
    if (const std::string& value = option.field(tls); !value.empty()) {
      text += std::exchange(before, '&') + std::string(option.name) + "=" + value;
    }
  }
  return text + (connect.checks_hosts ? "" : std::string(1, before) + std::string(any_host));
}

}  // namespace

std::string reach_text(const ConnectString& connect) {
  return servers_text(connect) + options_text(connect);
}

std::string whole_text(const ConnectString& connect) {
  std::string text = "zk://" + connect.digest + (connect.digest.empty() ? "" : "@") +
                     servers_text(connect) + connect.path + options_text(connect);
  if (!connect.login_path.empty()) {
    const bool first = !connect.tls.enabled();
    text += (first ? "?" : "&") + std::string(login) + connect.login_path;
  }
  return text;
}

ports::Tls tls_towards(const ConnectString& connect, const ports::HostPort& server) {
  ports::Tls tls = connect.tls;
  if (connect.checks_hosts) {
    tls.peer_host = server.host;
  }
  return tls;
}

}  // namespace synod::zkclient
