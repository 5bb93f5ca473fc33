#include "server/roles/conversion.h"

#include <algorithm>
#include <set>

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

std::string_view setting_key(std::string_view line) {
  line = text::trim(line);
  return line.substr(0, line.find_first_of("=: \t"));
}

bool is_replaced_setting(std::string_view key) {
  constexpr std::string_view prefixes[] = {
      "server.",        "ssl", "clientPort", "secureClientPort", "client.portUnification",
      "portUnification"};
  return std::ranges::any_of(prefixes,
                             [key](std::string_view one) { return key.starts_with(one); });
}

bool is_of_join(std::string_view line) {
  constexpr std::string_view keys[] = {"dataDir",
                                       "myid",
                                       "standaloneEnabled",
                                       "reconfigEnabled",
                                       "synod.rights",
                                       "secureClientPort",
                                       "sslQuorum",
                                       "ssl.keyStore.location",
                                       "ssl.trustStore.location",
                                       "ssl.quorum.keyStore.location",
                                       "ssl.quorum.trustStore.location",
                                       "enforce.auth.enabled",
                                       "enforce.auth.schemes",
                                       "DigestAuthenticationProvider.superDigest"};
  const std::string_view key = setting_key(line);
  return std::ranges::contains(keys, key) || key.starts_with("server.") ||
         key.starts_with("group.") || key.starts_with("weight.") || line == "tickTime=1000" ||
         line == "minSessionTimeout=1200";
}

}  // namespace

std::string conversion_znode(const std::string& path, const std::string& host) {
  return path + ".synod/securing" + (host.empty() ? "" : "-" + host);
}

Result<coordinator::ZooConfig> members_with_tls(const std::string& text) {
  SYNOD_TRY_ASSIGN(coordinator::ZooConfig members, coordinator::parse_members(text));
  for (coordinator::ServerLine& server : members.servers) {
    const auto client = server.client ? server.client : server.secure_client;
    if (server.peer.port != 2888 || !client || client->port != joined_client_port ||
        !members.groups.empty()) {
      return Error{ErrorCode::unsupported, "`synod join` has not set up the coordinator " +
                                               ports::to_string(server.peer) +
                                               ". Release an adopted ensemble first"};
    }
    server.secure_client = client;
    server.client.reset();
  }
  return members;
}

std::string joining_list(const coordinator::ZooConfig& members) {
  std::string list = coordinator::config_node_text(members);
  list.resize(std::min(list.size(), list.rfind("\nversion=")));
  std::ranges::replace(list, '\n', ',');
  return list;
}

std::string with_own_settings(const std::string& generated, const std::string& former) {
  std::string merged;
  std::set<std::string_view> kept;
  for (const std::string_view line : text::fields(former, "\r\n")) {
    if (!is_replaced_setting(setting_key(line))) {
      kept.insert(setting_key(line));
      merged.append(line).append("\n");
    }
  }
  for (const std::string_view line : text::fields(generated, "\n")) {
    if (!kept.contains(setting_key(line))) {
      merged.append(line).append("\n");
    }
  }
  return merged;
}

std::string own_settings(const std::string& config) {
  std::string own;
  for (const std::string_view field : text::fields(config, "\r\n")) {
    const std::string_view line = text::trim(field);
    if (!line.empty() && !line.starts_with('#') && !is_of_join(line)) {
      own.append(line).append("\n");
    }
  }
  return own;
}

}  // namespace synod::cli
