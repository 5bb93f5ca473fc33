#include "coordination/coordinator/admin/admin_commands.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/zookeeper/client_lines.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

using Json = json::Value;

constexpr int epoch_shift = 32;

// "12" -> 12, "0.5" -> 0.5; anything else stays text.
Json number_or_text(const std::string& text) {
  const char* last = text.data() + text.size();
  std::int64_t whole = 0;
  const auto [end, error] = std::from_chars(text.data(), last, whole);
  if (!text.empty() && error == std::errc() && end == last) {
    return whole;
  }
  double real = 0;
  const bool shaped = text.find_first_not_of("-.0123456789") == std::string::npos;
  const auto [real_end, real_error] = std::from_chars(text.data(), last, real);
  return shaped && !text.empty() && real_error == std::errc() && real_end == last ? Json(real)
                                                                                  : Json(text);
}

// clientPort -> client_port
std::string snake_case(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c >= 'A' && c <= 'Z') {
      out += '_';
      out += text::to_lower(c);
    } else {
      out += c;
    }
  }
  return out;
}

std::string decimal(SessionId session) { return std::to_string(session.value()); }

std::string zxid_text(Zxid zxid) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(zxid.value()));
}

void write_nothing(Json&, const EdgeFacts&, const EdgeOptions&) {}

void write_monitor(Json& json, const EdgeFacts& facts, const EdgeOptions& options) {
  constexpr std::string_view prefix = "zk_";
  for (const auto& [key, value] : mntr_values(facts, options)) {
    // A digest may happen to look like a number.
    json.set(key.substr(prefix.size()),
             key.ends_with("digest") ? Json(value) : number_or_text(value));
  }
}

void write_configuration(Json& json, const EdgeFacts&, const EdgeOptions& options) {
  for (const auto& [key, value] : options.configuration) {
    json.set(snake_case(key), number_or_text(value));
  }
}

Json client_of(const ClientFacts& client, bool brief) {
  Json json = Json::object({{"remote_socket_address", ports::to_string(client.address)},
                            {"interest_ops", 1},
                            {"outstanding_requests", std::uint64_t{client.outstanding}},
                            {"packets_received", client.received},
                            {"packets_sent", client.sent}});
  if (!brief) {
    json.set("session_id", client.session.value());
    json.set("last_operation", operation_tag(client.last_op));
    json.set("established", client.established_at_ms);
    json.set("session_timeout", client.timeout_ms);
    json.set("last_cxid", client.last_xid);
    json.set("last_zxid", client.last_zxid);
    json.set("last_response_time", client.last_response_ms);
    json.set("last_latency", client.latency.last);
    json.set("min_latency", client.latency_min());
    json.set("avg_latency", client.latency_average());
    json.set("max_latency", client.latency.max);
  }
  return json;
}

void add_clients(Json& json, const EdgeFacts& facts, bool brief) {
  Json list = Json::array();
  for (const ClientFacts& client : facts.clients) {
    list.push(client_of(client, brief));
  }
  json.set("connections", std::move(list)).set("secure_connections", Json::array());
}

void write_connections(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  add_clients(json, facts, false);
}

std::uint64_t size_of(const EdgeOptions& options, const std::string& directory) {
  return options.machine.size_bytes ? options.machine.size_bytes(directory) : 0;
}

void write_server_stats(Json& json, const EdgeFacts& facts, const EdgeOptions& options) {
  const EdgeStats& s = facts.stats;
  // What answers measure is not kept: ZooKeeper says -1 until it has sent one.
  const Json sizes =
      Json::object({{"last_buffer_size", -1}, {"min_buffer_size", -1}, {"max_buffer_size", -1}});
  Json stats = Json::object({{"packets_sent", s.sent}, {"packets_received", s.received}});
  stats.set("client_response_stats", sizes);
  stats.set("server_state", mode_of(facts, options));
  stats.set("avg_latency", number_or_text(average_ms(s)));
  stats.set("max_latency", s.latency_max_us / 1000).set("min_latency", s.latency_min_us / 1000);
  stats.set("outstanding_requests", std::uint64_t{facts.outstanding});
  stats.set("num_alive_client_connections", std::uint64_t{facts.connections});
  stats.set("auth_failed_count", s.auth_failed);
  stats.set("data_dir_size", size_of(options, options.data_dir));
  stats.set("log_dir_size", size_of(options, options.data_log_dir));
  stats.set("last_processed_zxid", facts.zxid.value());
  stats.set("provider_null", false).set("uptime", (facts.now - facts.started).millis());
  json.set("version", options.version).set("read_only", !facts.cluster.serving);
  json.set("server_stats", std::move(stats)).set("client_response", sizes);
  json.set("node_count", facts.counts.nodes);
}

void write_stats(Json& json, const EdgeFacts& facts, const EdgeOptions& options) {
  write_server_stats(json, facts, options);
  add_clients(json, facts, true);
}

void write_is_read_only(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  json.set("read_only", !facts.cluster.serving);
}

void write_dirs(Json& json, const EdgeFacts&, const EdgeOptions& options) {
  json.set("datadir_size", size_of(options, options.data_dir));
  json.set("logdir_size", size_of(options, options.data_log_dir));
}

void write_dump(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  Json ephemerals = Json::object();
  Json timeouts = Json::object();
  for (const SessionFacts& session : facts.sessions) {
    timeouts.set(decimal(session.id), session.timeout_ms);
    if (!session.ephemerals.empty()) {
      Json paths = Json::array();
      for (const std::string& path : session.ephemerals) {
        paths.push(path);
      }
      ephemerals.set(decimal(session.id), std::move(paths));
    }
  }
  json.set("session_id_to_ephemeral_paths", std::move(ephemerals));
  json.set("session_id_to_timeout", std::move(timeouts));
}

void write_environment(Json& json, const EdgeFacts&, const EdgeOptions& options) {
  json.set("zookeeper.version", options.version);
  json.set("java.version", "none (Synod does not use Java)");
}

void write_hash(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  Json digests = Json::array();
  digests.push(Json::object(
      {{"zxid", facts.zxid.value()}, {"digest", facts.digest}, {"digest_version", 0}}));
  json.set("digests", std::move(digests));
}

void write_initial_configuration(Json& json, const EdgeFacts&, const EdgeOptions& options) {
  json.set("initial_configuration", options.config_text);
}

void write_trace_mask(Json& json, const EdgeFacts&, const EdgeOptions&) {
  json.set("tracemask", 0);
}

void write_last_snapshot(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  const std::int64_t at_ms = facts.cluster.snapshot_at_ms;
  json.set("zxid", zxid_text(facts.cluster.snapshot_zxid));
  json.set("timestamp", at_ms < 0 ? at_ms : at_ms / 1000);
}

void write_observers(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  json.set("synced_observers", facts.cluster.synced_observers);
}

void write_watches(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  std::map<std::string, Json> paths;
  for (const auto& [session, path] : facts.watch_pairs) {
    paths.try_emplace(decimal(session), Json::array()).first->second.push(path);
  }
  Json all = Json::object();
  for (auto& [session, list] : paths) {
    all.set(session, std::move(list));
  }
  json.set("session_id_to_watched_paths", std::move(all));
}

void write_watches_by_path(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  std::map<std::string, Json> sessions;
  for (const auto& [session, path] : facts.watch_pairs) {
    sessions.try_emplace(path, Json::array()).first->second.push(session.value());
  }
  Json all = Json::object();
  for (auto& [path, list] : sessions) {
    all.set(path, std::move(list));
  }
  json.set("path_to_session_ids", std::move(all));
}

void write_watch_summary(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  json.set("num_connections", std::uint64_t{facts.watching});
  json.set("num_paths", std::uint64_t{facts.paths_watched});
  json.set("num_total_watches", std::uint64_t{facts.data_watches});
}

// ---- the ensemble

ZooConfig listed_members(const EdgeFacts& facts) {
  const std::string text = facts.members.substr(0, facts.members.rfind("version="));
  return parse_server_lines(text).value_or(ZooConfig());
}

std::string election_address(const ServerLine& line) {
  return ports::to_string(ports::HostPort{line.peer.host, line.election_port});
}

std::string client_address(const ServerLine& line) {
  return line.client.has_value() ? ports::to_string(*line.client) : "";
}

void write_leader(Json& json, const EdgeFacts& facts, const EdgeOptions& options) {
  const ZooConfig members = listed_members(facts);
  const ServerLine* line = members.find_server(facts.cluster.leader);
  json.set("is_leader", options.standalone || facts.cluster.role == paxos::Role::leader);
  json.set("leader_id", number_of(facts.cluster.leader));
  json.set("leader_ip", line == nullptr ? "" : line->peer.host);
}

void write_voting_view(Json& json, const EdgeFacts& facts, const EdgeOptions&) {
  Json all = Json::object();
  for (const ServerLine& line : listed_members(facts).servers) {
    if (line.observer) {
      continue;
    }
    Json server = Json::object();
    server.set("server_addresses", Json::array().push(ports::to_string(line.peer)));
    server.set("election_addresses", Json::array().push(election_address(line)));
    server.set("client_address", client_address(line)).set("learner_type", "participant");
    all.set(std::to_string(number_of(line.id)), std::move(server));
  }
  json.set("current_config", std::move(all));
}

void write_zabstate(Json& json, const EdgeFacts& facts, const EdgeOptions& options) {
  const ZooConfig members = listed_members(facts);
  const ServerLine* line = members.find_server(options.self);
  const std::int64_t zxid = facts.zxid.value();
  json.set("myid", number_of(options.self));
  json.set("is_leader", facts.cluster.role == paxos::Role::leader);
  json.set("quorum_address", line == nullptr ? "" : ports::to_string(line->peer));
  json.set("election_address", line == nullptr ? "" : election_address(*line));
  json.set("client_address", line == nullptr ? "" : client_address(*line));
  json.set("voting", facts.cluster.votes).set("last_zxid", zxid_text(facts.zxid));
  json.set("zab_epoch", zxid >> epoch_shift).set("zab_counter", zxid & 0xffffffff);
  json.set("zabstate", facts.cluster.serving ? "broadcast" : "election");
}

struct MissingCommand {
  std::string_view name;
  std::string_view alias;
  std::string_view why;
};

constexpr MissingCommand missing_commands[] = {
    {"snapshot", "snap", "this command requires GET"},
    {"restore", "rest",
     "not supported: the tree of a single server cannot be replaced. `synod import` creates a new "
     "ensemble from ZooKeeper's files, and `synod restore` from a backup"},
    {"shed_connections", "shed", "this command requires POST, with {\"percentage\": N}"},
    {"set_trace_mask", "stmk", "not supported: there is no trace mask"},
    {"observer_connection_stat_reset", "orst",
     "not supported: there are no observer connection statistics"},
};

}  // namespace

const std::vector<AdminCommand>& admin_commands() {
  using Resets = AdminCommand::Resets;
  constexpr FactsWanted clients{.clients = true};
  constexpr FactsWanted watched{.watches = true};
  constexpr FactsWanted held{.ephemerals = true};
  static const std::vector<AdminCommand> all = {
      {"configuration", {"conf", "config"}, {}, Resets::nothing, write_configuration},
      {"connection_stat_reset", {"crst"}, {}, Resets::connections, write_nothing},
      {"connections", {"cons"}, clients, Resets::nothing, write_connections},
      {"dirs", {}, {}, Resets::nothing, write_dirs},
      {"dump", {}, held, Resets::nothing, write_dump},
      {"environment", {"env", "envi"}, {}, Resets::nothing, write_environment},
      {"get_trace_mask", {"gtmk"}, {}, Resets::nothing, write_trace_mask},
      {"hash", {}, {}, Resets::nothing, write_hash},
      {"initial_configuration", {"icfg"}, {}, Resets::nothing, write_initial_configuration},
      {"is_read_only", {"isro"}, {}, Resets::nothing, write_is_read_only},
      {"last_snapshot", {"lsnp"}, {}, Resets::nothing, write_last_snapshot},
      {"leader", {"lead"}, {}, Resets::nothing, write_leader},
      {"monitor", {"mntr"}, {}, Resets::nothing, write_monitor},
      {"observers", {"obsr"}, {}, Resets::nothing, write_observers},
      {"ruok", {}, {}, Resets::nothing, write_nothing},
      {"server_stats", {"srvr"}, {}, Resets::nothing, write_server_stats},
      {"stat_reset", {"srst"}, {}, Resets::server, write_nothing},
      {"stats", {"stat"}, clients, Resets::nothing, write_stats},
      {"system_properties", {"sysp"}, {}, Resets::nothing, write_nothing},
      {"voting_view", {}, {}, Resets::nothing, write_voting_view},
      {"watch_summary", {"wchs"}, {}, Resets::nothing, write_watch_summary},
      {"watches", {"wchc"}, watched, Resets::nothing, write_watches},
      {"watches_by_path", {"wchp"}, watched, Resets::nothing, write_watches_by_path},
      {"zabstate", {}, {}, Resets::nothing, write_zabstate},
  };
  return all;
}

const AdminCommand* find_admin_command(std::string_view name) {
  for (const AdminCommand& command : admin_commands()) {
    const auto& aliases = command.aliases;
    if (command.name == name || std::ranges::contains(aliases, name)) {
      return &command;
    }
  }
  return nullptr;
}

std::string_view why_no_admin_command(std::string_view name) {
  for (const MissingCommand& command : missing_commands) {
    if (command.name == name || command.alias == name) {
      return command.why;
    }
  }
  return "";
}

Json admin_answer(const AdminCommand& command, const EdgeFacts& facts, const EdgeOptions& options) {
  Json json = Json::object();
  command.write(json, facts, options);
  const bool needs_no_quorum = command.name == "environment" || command.name == "get_trace_mask" ||
                               command.name == "system_properties" || command.name == "zabstate";
  return json.set("command", command.name)
      .set("error", is_serving(facts) || needs_no_quorum ? Json() : Json(not_serving_text));
}

}  // namespace synod::coordinator
