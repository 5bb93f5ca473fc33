#include "coordination/coordinator/config/server_lines.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

Error misfit(std::string message) { return {ErrorCode::invalid_argument, std::move(message)}; }

// Cuts "host:1:2:role" at its colons, a bracketed IPv6 host counting as one part.
std::vector<std::string> split_server(std::string_view text) {
  if (text.empty() || text[0] != '[') {
    return text::to_strings(text::split_trimmed(text, ':'));
  }
  const std::size_t close = text.find(']');
  if (close == std::string_view::npos) {
    return {};
  }
  std::vector<std::string> parts{std::string(text.substr(1, close - 1))};
  std::string_view rest = text.substr(close + 1);
  if (!rest.empty() && rest[0] == ':') {
    for (std::string& part : text::to_strings(text::split_trimmed(rest.substr(1), ':'))) {
      parts.push_back(std::move(part));
    }
  }
  return parts;
}

Status parse_client_endpoint(const Property& p, std::string_view text,
                             std::optional<ports::HostPort>& into) {
  Result<ports::HostPort> client = !text.contains(':')
                                       ? ports::parse_host_port("0.0.0.0:" + std::string(text), 0)
                                       : ports::parse_host_port(std::string(text), 0);
  if (!client) {
    return unexpected(p, "[client address:]client port after ';'");
  }
  into = client.value();
  return {};
}

// "2181", "0.0.0.0:2181;2281", ";2281"
Status parse_client_part(const Property& p, std::string_view text, ServerLine& server) {
  const std::size_t semicolon = text.find(';');
  const std::string_view plain = text::trim(text.substr(0, semicolon));
  if (!plain.empty() || semicolon == std::string_view::npos) {
    SYNOD_TRY(parse_client_endpoint(p, plain, server.client));
  }
  const std::string_view secure =
      semicolon == std::string_view::npos ? "" : text::trim(text.substr(semicolon + 1));
  return secure.empty() ? Status() : parse_client_endpoint(p, secure, server.secure_client);
}

// group.N=id:id:...
Status parse_group(const Property& p, ZooConfig& config) {
  std::uint32_t group = 0;
  if (!parse_number(std::string_view(p.key).substr(std::string_view("group.").size()), group) ||
      group == 0) {
    return mistake(p, "a group id must be at least 1");
  }
  std::vector<NodeId>& members = config.groups[group];
  members.clear();  // the last line of a key counts
  for (const std::string& word : text::to_strings(text::split_trimmed(p.value, ':'))) {
    const std::optional<NodeId> id = server_of(word);
    if (!id.has_value()) {
      return unexpected(p, "server ids separated by ':'");
    }
    members.push_back(*id);
  }
  return {};
}

// weight.N=number, of server N
Status parse_weight(const Property& p, ZooConfig& config) {
  constexpr std::uint32_t weight_max = 1'000'000;
  std::uint32_t weight = 0;
  const std::optional<NodeId> id =
      server_of(std::string_view(p.key).substr(std::string_view("weight.").size()));
  if (!id.has_value() || !parse_number(p.value, weight) || weight > weight_max) {
    return mistake(p, fmt::format("expected weight.SERVER=number up to {}", weight_max));
  }
  config.weights[*id] = weight;
  return {};
}

ServerLine* find_line(ZooConfig& config, NodeId id) {
  const auto it = std::find_if(config.servers.begin(), config.servers.end(),
                               [id](const ServerLine& s) { return s.id == id; });
  return it == config.servers.end() ? nullptr : &*it;
}

Status parse_server(const Property& p, ZooConfig& config) {
  ServerLine server;
  const std::optional<NodeId> id =
      server_of(std::string_view(p.key).substr(std::string_view("server.").size()));
  if (!id.has_value()) {
    return mistake(p, "a server id must be from 0 to 255");
  }
  server.id = *id;
  std::string_view value = p.value;
  const std::size_t semicolon = value.find(';');
  if (semicolon != std::string_view::npos) {
    SYNOD_TRY(parse_client_part(p, text::trim(value.substr(semicolon + 1)), server));
    value = text::trim(value.substr(0, semicolon));
  }
  if (value.contains('|')) {
    return mistake(p, "several addresses for one server are not supported");
  }
  const std::vector<std::string> parts = split_server(value);
  const bool shaped = (parts.size() == 3 || parts.size() == 4) && !parts[0].empty() &&
                      parse_number(parts[1], server.peer.port) &&
                      parse_number(parts[2], server.election_port);
  if (!shaped) {
    return unexpected(p, "host:port:electionPort[:role][;clientPort]");
  }
  if (server.peer.port == server.election_port) {
    return mistake(p, "the two ports must differ");
  }
  server.peer.host = parts[0];
  if (parts.size() == 4) {
    SYNOD_TRY_ASSIGN(server.observer, observes(p, parts[3]));
  }
  if (ServerLine* earlier = find_line(config, server.id); earlier != nullptr) {
    if (!(*earlier == server)) {
      config.warn(
          fmt::format("line {}: {} appears twice: the last line takes effect", p.line, p.key));
    }
    *earlier = std::move(server);
    return {};
  }
  config.servers.push_back(std::move(server));
  return {};
}

// Every participant in exactly one group, or no groups at all: then weights mean nothing, as in
// ZooKeeper.
Status place_in_groups(ZooConfig& config) {
  if (config.groups.empty()) {
    if (!config.weights.empty()) {
      config.warn("weights have no effect without groups");
    }
    return {};
  }
  for (const auto& [group, ids] : config.groups) {
    for (const NodeId id : ids) {
      ServerLine* server = find_line(config, id);
      if (server == nullptr || server->group != 0) {
        return misfit(fmt::format("group.{}: server {} {}", group, number_of(id),
                                  server == nullptr ? "has no line" : "is in two groups"));
      }
      server->group = group;
    }
  }
  bool weighs = false;
  for (ServerLine& server : config.servers) {
    const auto weight = config.weights.find(server.id);
    server.weight = weight == config.weights.end() ? 1 : weight->second;
    if (!server.observer && server.group == 0) {
      return misfit(fmt::format("server.{} is in no group", number_of(server.id)));
    }
    weighs = weighs || (!server.observer && server.weight > 0);
  }
  return weighs ? Status{} : Status(misfit("all servers have weight 0"));
}

// Server 0, which is no other node's number.
constexpr NodeId server_zero{256};

}  // namespace

std::optional<NodeId> server_of(std::string_view number) {
  std::uint32_t id = 0;
  if (!parse_number(number, id) || id > 255) {
    return std::nullopt;
  }
  return id == 0 ? server_zero : NodeId(id);
}

std::uint32_t number_of(NodeId server) { return server == server_zero ? 0 : server.value(); }

Result<bool> observes(const Property& p, std::string word) {
  word = text::to_lower(word);
  if (word != "participant" && word != "observer") {
    return mistake(p, fmt::format("the role is participant or observer, not \"{}\"", word));
  }
  return word == "observer";
}

Result<bool> take_server_line(const Property& p, ZooConfig& config) {
  if (p.key.starts_with("server.")) {
    SYNOD_TRY(parse_server(p, config));
  } else if (p.key.starts_with("group.")) {
    SYNOD_TRY(parse_group(p, config));
  } else if (p.key.starts_with("weight.")) {
    SYNOD_TRY(parse_weight(p, config));
  } else {
    return false;
  }
  return true;
}

Status check_servers(ZooConfig& config) {
  std::sort(config.servers.begin(), config.servers.end(),
            [](const ServerLine& a, const ServerLine& b) { return a.id < b.id; });
  const auto voter = [](const ServerLine& s) { return !s.observer; };
  if (!config.servers.empty() &&
      std::none_of(config.servers.begin(), config.servers.end(), voter)) {
    return misfit("every server is an observer: at least one must be a participant");
  }
  return place_in_groups(config);
}

Result<ZooConfig> parse_server_lines(std::string_view text) {
  ZooConfig config;
  for (const Property& p : parse_properties(text)) {
    SYNOD_TRY_ASSIGN(const bool taken, take_server_line(p, config));
    if (!taken) {
      return mistake(p, "not a server, group or weight line");
    }
  }
  return config;
}

Status take_dynamic_config(ZooConfig& config, std::string_view text) {
  if (!config.servers.empty() || !config.groups.empty() || !config.weights.empty()) {
    return misfit(
        "server., group. and weight. lines belong either in zoo.cfg or in the dynamicConfigFile, "
        "not in both");
  }
  for (const Property& p : parse_properties(text)) {
    SYNOD_TRY_ASSIGN(const bool taken, take_server_line(p, config));
    if (!taken && p.key != "version") {
      return mistake(p, "not a server, group or weight line");
    }
  }
  config.text += "\n" + std::string(text);
  return check_servers(config);
}

void ZooConfig::warn(const std::string& sentence) {
  warning += (warning.empty() ? "" : "; ") + sentence;
}

std::size_t ZooConfig::voters() const {
  return static_cast<std::size_t>(std::count_if(servers.begin(), servers.end(),
                                                [](const ServerLine& s) { return !s.observer; }));
}

const ServerLine* ZooConfig::find_server(NodeId id) const {
  for (const ServerLine& server : servers) {
    if (server.id == id) {
      return &server;
    }
  }
  return nullptr;
}

std::string client_text(const ServerLine& line) {
  std::string text = line.client.has_value() ? ";" + ports::to_string(*line.client) : "";
  if (line.secure_client.has_value()) {
    text += (text.empty() ? ";;" : ";") + ports::to_string(*line.secure_client);
  }
  return text;
}

std::string config_node_text(const ZooConfig& config) {
  std::string text;
  for (const ServerLine& s : config.servers) {
    const bool v6 = s.peer.host.contains(':');
    text += fmt::format("server.{}={}:{}:{}:{}", number_of(s.id),
                        v6 ? "[" + s.peer.host + "]" : s.peer.host, s.peer.port, s.election_port,
                        s.observer ? "observer" : "participant");
    text += client_text(s) + "\n";
  }
  for (const auto& [group, ids] : config.groups) {
    std::string members;
    for (const NodeId id : ids) {
      members += (members.empty() ? "" : ":") + std::to_string(number_of(id));
    }
    text += fmt::format("group.{}={}\n", group, members);
  }
  if (!config.groups.empty()) {
    for (const ServerLine& s : config.servers) {
      text += fmt::format("weight.{}={}\n", number_of(s.id), s.weight);
    }
  }
  return text + "version=0";
}

Result<ZooConfig> parse_members(const std::string& config_node) {
  return parse_server_lines(config_node.substr(0, config_node.rfind("version=")));
}

}  // namespace synod::coordinator
