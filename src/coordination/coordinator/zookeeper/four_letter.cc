#include "coordination/coordinator/zookeeper/four_letter.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/zookeeper/client_lines.h"
#include "coordination/coordinator/zookeeper/zookeeper_metrics.h"

namespace synod::coordinator {

bool is_serving(const EdgeFacts& facts) { return facts.cluster.serving || facts.reads_only; }

const char* mode_of(const EdgeFacts& facts, const EdgeOptions& options) {
  if (!is_serving(facts)) {
    return "looking";
  }
  if (facts.reads_only) {
    return "read-only";
  }
  if (options.standalone) {
    return "standalone";
  }
  const ClusterView& c = facts.cluster;
  if (c.voters == 0 ? options.observer : c.observes) {
    return "observer";
  }
  return facts.cluster.role == paxos::Role::leader ? "leader" : "follower";
}

namespace {

std::string hex(Zxid zxid) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(zxid.value()));
}

}  // namespace

// As a Java double prints.
std::string average_ms(const EdgeStats& stats) {
  if (stats.latency_count == 0) {
    return "0.0";
  }
  const std::uint64_t parts = stats.latency_sum_us * 10 / stats.latency_count;  // 1/10000 ms
  std::string text = fmt::format("{}.{:04}", parts / 10000, parts % 10000);
  while (text.back() == '0' && text[text.size() - 2] != '.') {
    text.pop_back();
  }
  return text;
}

namespace {

std::string server_lines(const EdgeFacts& facts, const EdgeOptions& options) {
  const EdgeStats& s = facts.stats;
  std::string text = fmt::format(
      "Latency min/avg/max: {}/{}/{}\nReceived: {}\nSent: {}\nConnections: {}\nOutstanding: {}\n"
      "Zxid: {}\nMode: {}\nNode count: {}\n",
      s.latency_min_us / 1000, average_ms(s), s.latency_max_us / 1000, s.received, s.sent,
      facts.connections, facts.outstanding, hex(facts.zxid), mode_of(facts, options),
      facts.counts.nodes);
  if (!options.standalone && facts.cluster.role == paxos::Role::leader) {
    text += "Proposal sizes last/min/max: -1/-1/-1\n";
  }
  return text;
}

std::string version_lines(const EdgeFacts& facts, const EdgeOptions& options) {
  return "Zookeeper version: " + options.version + "\n" +
         (facts.reads_only ? "READ-ONLY mode; serving only read-only clients\n" : "");
}

std::string stat(const EdgeFacts& facts, const EdgeOptions& options) {
  std::string text = version_lines(facts, options) + "Clients:\n";
  for (const ClientFacts& client : facts.clients) {
    text += stat_line(client) + "\n";
  }
  return text + "\n" + server_lines(facts, options);
}

std::string cons(const EdgeFacts& facts) {
  std::string text;
  for (const ClientFacts& client : facts.clients) {
    text += cons_line(client) + "\n";
  }
  return text + "\n";
}

std::string conf(const EdgeFacts& facts, const EdgeOptions& options) {
  std::string text;
  for (const auto& [key, value] : options.configuration) {
    text += key + "=" + value + "\n";
    if (options.machine.size_bytes && key == "dataDir") {
      text += fmt::format("dataDirSize={}\n", options.machine.size_bytes(value));
    } else if (options.machine.size_bytes && key == "dataLogDir") {
      text += fmt::format("dataLogSize={}\n", options.machine.size_bytes(value));
    }
  }
  // The members as they are now, with their version; no line ends behind it.
  return options.standalone ? text : text + "membership: \n" + facts.members;
}

std::string dirs(const EdgeOptions& options) {
  const auto size = [&options](const std::string& directory) {
    return options.machine.size_bytes ? options.machine.size_bytes(directory) : 0;
  };
  return fmt::format("datadir_size: {}\nlogdir_size: {}\n", size(options.data_dir),
                     size(options.data_log_dir));
}

std::string dump(const EdgeFacts& facts) {
  std::string text =
      fmt::format("SessionTracker dump:\nGlobal Sessions({}):\n", facts.sessions.size());
  std::string ephemerals;
  std::size_t holders = 0;
  for (const SessionFacts& session : facts.sessions) {
    const auto id = static_cast<std::uint64_t>(session.id.value());
    text += fmt::format("0x{:x}\t{}ms\n", id, session.timeout_ms);
    if (!session.ephemerals.empty()) {
      ++holders;
      ephemerals += fmt::format("0x{:x}:\n", id);
      for (const std::string& path : session.ephemerals) {
        ephemerals += "\t" + path + "\n";
      }
    }
  }
  return text + fmt::format("ephemeral nodes dump:\nSessions with Ephemerals ({}):\n", holders) +
         ephemerals;
}

std::string envi(const EdgeOptions& options) {
  return "Environment:\nzookeeper.version=" + options.version +
         "\njava.version=none (Synod does not use Java)\n";
}

std::string mntr(const EdgeFacts& facts, const EdgeOptions& options) {
  std::string text;
  for (const auto& [key, value] : mntr_values(facts, options)) {
    text += key + "\t" + value + "\n";
  }
  return text + facts.namespaces;
}

std::string sid(SessionId session) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(session.value()));
}

std::string watches_by_session(const EdgeFacts& facts) {
  std::map<SessionId, std::set<std::string>> by_session;
  for (const auto& [session, path] : facts.watch_pairs) {
    by_session[session].insert(path);
  }
  std::string text;
  for (const auto& [session, paths] : by_session) {
    text += sid(session) + "\n";
    for (const std::string& path : paths) {
      text += "\t" + path + "\n";
    }
  }
  return text + "\n";
}

std::string watches_by_path(const EdgeFacts& facts) {
  std::map<std::string, std::set<SessionId>> by_path;
  for (const auto& [session, path] : facts.watch_pairs) {
    by_path[path].insert(session);
  }
  std::string text;
  for (const auto& [path, sessions] : by_path) {
    text += path + "\n";
    for (const SessionId session : sessions) {
      text += "\t" + sid(session) + "\n";
    }
  }
  return text + "\n";
}

}  // namespace

std::vector<NamedHistogram> histograms_of(const EdgeFacts& facts) {
  const StageLatencies& stages = facts.cluster.stages;
  return {{"stage_queue", &stages.queue},        {"stage_propose", &stages.propose},
          {"stage_flush", &stages.flush},        {"stage_quorum", &stages.quorum},
          {"stage_apply", &stages.apply},        {"stage_reply", &facts.stats.reply},
          {"write_latency", &facts.stats.write}, {"read_latency", &facts.stats.read}};
}

namespace {

using Values = std::vector<std::pair<std::string, std::string>>;

template <typename T>
void add_value(Values& values, const char* key, const T& value) {
  values.emplace_back(fmt::format("zk_{}", key), fmt::format("{}", value));
}

void add_leader(Values& values, const ClusterView& cluster) {
  add_value(values, "leader_uptime", cluster.leading.millis());
  add_value(values, "learners", cluster.followers);
  add_value(values, "synced_followers", cluster.synced_followers);
  add_value(values, "synced_observers", cluster.synced_observers);
  add_value(values, "pending_syncs", cluster.pending_syncs);
}

void add_rules(Values& values, const ClusterView& cluster) {
  add_value(values, "synod_rules", cluster.rules.value());
  if (cluster.role == paxos::Role::leader) {
    add_value(values, "synod_rules_agreed", cluster.agreed_rules.value());
  }
}

void add_lease(Values& values, const ClusterView& cluster) {
  add_value(values, "synod_lease_ms", cluster.lease_ms);
  if (cluster.role == paxos::Role::leader) {
    add_value(values, "synod_lease_held", cluster.lease_held ? 1 : 0);
  }
}

void add_limits(Values& values, const EdgeFacts& facts) {
  add_value(values, "synod_state_bytes", size_bytes(facts.counts));
  add_value(values, "synod_state_limit_bytes", facts.cluster.state_limit_bytes);
  add_value(values, "synod_state_full", facts.cluster.state_full ? 1 : 0);
  add_value(values, "synod_enforce_quota", facts.enforces_quota ? 1 : 0);
  add_value(values, "synod_writes_refused", facts.stats.writes_refused);
  add_value(values, "synod_held_bytes", facts.held_bytes);
  add_value(values, "synod_held_back", facts.held_back);
  add_value(values, "synod_clients_cut", facts.stats.clients_cut);
  if (const std::optional<KeyspaceUsage>& keyspace = facts.cluster.keyspace) {
    add_value(values, "synod_etcd_keys", keyspace->keys);
    add_value(values, "synod_etcd_bytes", keyspace->size_bytes);
    add_value(values, "synod_etcd_quota_bytes", keyspace->quota_bytes);
    add_value(values, "synod_etcd_alarm_nospace", keyspace->no_space ? 1 : 0);
  }
}

void add_stages(Values& values, const EdgeFacts& facts) {
  const auto ms = [](std::int64_t us) { return fmt::format("{}.{:03}", us / 1000, us % 1000); };
  for (const NamedHistogram& stage : histograms_of(facts)) {
    const std::string key = fmt::format("synod_{}_ms", stage.name);
    add_value(values, (key + "_count").c_str(), stage.histogram->count());
    add_value(values, (key + "_p50").c_str(), ms(stage.histogram->percentile_us(50)));
    add_value(values, (key + "_p99").c_str(), ms(stage.histogram->percentile_us(99)));
    add_value(values, (key + "_max").c_str(), ms(stage.histogram->max_us()));
  }
}

}  // namespace

Values gauge_values(const EdgeFacts& facts, const EdgeOptions& options) {
  Values values;
  const auto add = [&values](const char* key, const auto& value) { add_value(values, key, value); };
  const EdgeStats& s = facts.stats;
  const ClusterView& c = facts.cluster;
  add("version", options.version);
  if (is_serving(facts)) {
    add("server_state", mode_of(facts, options));
  }
  if (!options.standalone) {
    add("peer_state", !c.serving                      ? "looking"
                      : c.role == paxos::Role::leader ? "leading - broadcast"
                      : c.observes                    ? "observing - broadcast"
                                                      : "following - broadcast");
    add("quorum_size", c.voters);
  }
  add("avg_latency", average_ms(s));
  add("max_latency", s.latency_max_us / 1000);
  add("min_latency", s.latency_min_us / 1000);
  add("packets_received", s.received);
  add("packets_sent", s.sent);
  add("num_alive_connections", facts.connections);
  add("outstanding_requests", facts.outstanding);
  add("uptime", (facts.now - facts.started).millis());
  add("znode_count", facts.counts.nodes);
  add("watch_count", facts.watches);
  add("ephemerals_count", facts.counts.ephemerals);
  add("approximate_data_size", facts.counts.data_bytes);
  add("global_sessions", facts.counts.sessions);
  add("local_sessions", 0);
  if (options.machine.descriptors) {
    const MachineFacts::Descriptors descriptors = options.machine.descriptors();
    add("open_file_descriptor_count", descriptors.open);
    add("max_file_descriptor_count", descriptors.max);
  }
  add("auth_failed_count", s.auth_failed);
  if (!options.standalone && c.role == paxos::Role::leader) {
    add_leader(values, c);
  }
  // Ours.
  add("last_zxid", hex(facts.zxid));
  add("ballot", c.ballot.number);
  add("p99_fsynctime", fmt::format("{:.3f}", static_cast<double>(c.flush_p99.micros()) / 1000));
  add("synod_server_id", options.self.value());
  add("synod_leader", c.leader.value());
  add("synod_serving", c.serving ? 1 : 0);
  add("synod_votes", c.votes ? 1 : 0);
  add_rules(values, c);
  add_lease(values, c);
  add("synod_digest", fmt::format("{:016x}", facts.digest));
  add("synod_slot_applied", c.applied.value());
  add("synod_slot_last", c.last.value());
  add("synod_elections", c.elections);
  add("synod_proposals", c.proposals);
  add("synod_slow_applies", c.slow_applies);
  add("synod_disk_full", c.disk_full ? 1 : 0);
  add("synod_slow_requests", s.slow_requests);
  add_limits(values, facts);
  add_stages(values, facts);
  if (!c.rot.empty()) {
    add("synod_rot", c.rot);
  }
  if (!c.reason.empty()) {
    add("synod_reason", c.reason);
  }
  return values;
}

namespace {

// As ZooKeeper's own provider names them; a tenth of a microsecond is nobody's concern.
void add_summary_lines(Values& values, const NamedSummary& summary) {
  const auto ms = [](std::int64_t us) { return fmt::format("{}.{:03}", us / 1000, us % 1000); };
  const Histogram& h = *summary.histogram;
  const auto add = [&](const char* what, const std::string& value) {
    values.emplace_back(fmt::format("zk_{}_{}", what, summary.name), value);
  };
  const auto count = static_cast<std::int64_t>(h.count());
  add("avg", ms(count == 0 ? 0 : h.sum_us() / count));
  add("max", ms(h.max_us()));
  add("cnt", std::to_string(h.count()));
  add("sum", ms(h.sum_us()));
}

}  // namespace

Values mntr_values(const EdgeFacts& facts, const EdgeOptions& options) {
  Values values = gauge_values(facts, options);
  for (const NamedCounter& counter : counters_of(facts)) {
    values.emplace_back(fmt::format("zk_{}", counter.name), std::to_string(counter.value));
  }
  for (const auto& [folder, count] : facts.cluster.quota_exceeded) {
    values.emplace_back(fmt::format("zk_{}_{}", folder, quota_counter), std::to_string(count));
  }
  for (const NamedSummary& summary : summaries_of(facts)) {
    add_summary_lines(values, summary);
  }
  return values;
}

bool is_four_letter_word(std::string_view word) {
  return std::find(std::begin(four_letter_commands), std::end(four_letter_commands), word) !=
         std::end(four_letter_commands);
}

bool four_letter_allowed(std::string_view word, const EdgeOptions& options) {
  const std::set<std::string>& words = options.four_letter_words;
  const bool told = word == "srvr" || (word == "isro" && options.read_only_after > Duration());
  return told || words.contains("*") || words.contains(std::string(word));
}

std::string answer_four_letter(std::string_view word, const EdgeFacts& facts,
                               const EdgeOptions& options) {
  if (!four_letter_allowed(word, options)) {
    return std::string(word) + " is not executed because it is not in the whitelist.\n";
  }
  if (word == "gtmk") {
    return "0";  // nothing is traced
  }
  if (word == "stmk") {
    return "stmk is not executed: there is no trace mask.\n";
  }
  const bool serving = is_serving(facts);
  if (word == "ruok") {
    return "imok";
  }
  if (word == "isro") {
    return facts.reads_only ? "ro" : serving ? "rw" : "null";
  }
  if (word == "envi") {
    return envi(options);
  }
  if (!serving) {
    // Monitors stop at the first line. From the others `synod status` of any release learns why.
    return std::string(not_serving_text) + "\n" + (word == "mntr" ? mntr(facts, options) : "");
  }
  if (word == "srvr") {
    return version_lines(facts, options) + server_lines(facts, options);
  }
  if (word == "stat") {
    return stat(facts, options);
  }
  if (word == "conf") {
    return conf(facts, options);
  }
  if (word == "cons") {
    return cons(facts);
  }
  if (word == "mntr") {
    return mntr(facts, options);
  }
  if (word == "crst") {
    return "Connection stats reset.\n";
  }
  if (word == "srst") {
    return "Server stats reset.\n";
  }
  if (word == "dirs") {
    return dirs(options);
  }
  if (word == "dump") {
    return dump(facts);
  }
  if (word == "hash") {
    return fmt::format("{:x}: {}\n", static_cast<std::uint64_t>(facts.zxid.value()), facts.digest);
  }
  if (word == "wchc") {
    return watches_by_session(facts);
  }
  if (word == "wchp") {
    return watches_by_path(facts);
  }
  return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", facts.watching,
                     facts.paths_watched, facts.data_watches);
}

}  // namespace synod::coordinator
