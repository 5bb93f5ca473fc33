#include "coordination/coordinator/config/zoo_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <map>

#include "coordination/coordinator/config/keys.h"
#include "coordination/coordinator/config/server_lines.h"
#include "platform/base/limits.h"
#include "platform/base/nearest.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"

namespace synod::coordinator {
namespace {

Error invalid(std::string message) { return {ErrorCode::invalid_argument, std::move(message)}; }

template <typename T>
Status number(const Property& p, T low, T high, T& out) {
  T value{};
  if (!parse_number<T>(text::trim(p.value), value) || value < low || value > high) {
    return unexpected(p, fmt::format("a number from {} to {}", low, high));
  }
  out = value;
  return {};
}

Status parse_peer_type(const Property& p, ZooConfig& config) {
  SYNOD_TRY_ASSIGN(config.peer_observes, observes(p, p.value));
  return {};
}

Status parse_words(const Property& p, ZooConfig& config) {
  config.four_letter_words.clear();
  const std::vector<std::string> known(std::begin(four_letter_commands),
                                       std::end(four_letter_commands));
  std::string unknown;
  for (std::string& word : text::to_strings(text::split_trimmed(p.value, ','))) {
    if (word.empty()) {
      continue;
    }
    if (word != "*" && !std::ranges::contains(known, word)) {
      const std::optional<std::string> meant = nearest(word, known);
      unknown += (unknown.empty() ? "" : ", ") + word + (meant ? " (" + *meant + "?)" : "");
    }
    config.four_letter_words.insert(std::move(word));
  }
  if (!unknown.empty()) {
    config.warn("4lw.commands.whitelist contains unknown commands: " + unknown);
  }
  return {};
}

using Setter = std::function<Status(const Property&, ZooConfig&)>;

Setter text_into(std::string ZooConfig::*field) {
  return [field](const Property& p, ZooConfig& c) -> Status {
    c.*field = p.value;
    return {};
  };
}

template <typename T>
Setter number_into(T ZooConfig::*field, T low, T high) {
  return [=](const Property& p, ZooConfig& c) { return number<T>(p, low, high, c.*field); };
}

Setter boolean_into(bool ZooConfig::*field) {
  return [field](const Property& p, ZooConfig& c) -> Status {
    SYNOD_TRY_ASSIGN(c.*field, boolean_of(p));
    return {};
  };
}

Setter port_into(std::optional<std::uint16_t> ZooConfig::*field) {
  return [field](const Property& p, ZooConfig& c) -> Status {
    std::uint16_t port = 0;
    SYNOD_TRY(number<std::uint16_t>(p, 0, 65535, port));
    c.*field = port;
    return {};
  };
}

Setter reload_into(TlsKeys ZooConfig::*keys) {
  return [keys](const Property& p, ZooConfig& c) -> Status {
    SYNOD_TRY_ASSIGN((c.*keys).files.reload, boolean_of(p));
    return {};
  };
}

// Where the key is not in ssl.quorum.keyStore.location.
Status parse_peer_key_file(const Property& p, ZooConfig& c) {
  c.peer_tls.files.key_path = p.value;
  return {};
}

Status parse_my_id_key(const Property& p, ZooConfig& c) {
  std::uint32_t id = 0;
  SYNOD_TRY(number<std::uint32_t>(p, 0, 255, id));
  c.my_id = server_of(std::to_string(id));
  return {};
}

// Java takes 0x400000, too.
Status parse_frame_size(const Property& p, ZooConfig& c) {
  constexpr std::uint32_t size_min = 1024;
  constexpr std::uint32_t size_max = limits::zk_frame_size_bytes_limit;
  constexpr int hexadecimal = 16;
  const std::string_view text = text::trim(p.value);
  std::uint32_t size = 0;
  if (text.starts_with("0x") || text.starts_with("0X")) {
    const char* const end = text.data() + text.size();
    const auto [rest, error] = std::from_chars(text.data() + 2, end, size, hexadecimal);
    size = error == std::errc() && rest == end ? size : 0;
  } else {
    (void)parse_number(text, size);
  }
  if (size < size_min || size > size_max) {
    return unexpected(p, fmt::format("a number from {} to {}", size_min, size_max));
  }
  c.frame_size_bytes_max = size;
  return {};
}

template <typename Field>
Setter size_into(Field ZooConfig::*field) {
  return [field](const Property& p, ZooConfig& c) -> Status {
    SYNOD_TRY_ASSIGN(c.*field, size_of(p));
    return {};
  };
}

constexpr std::int32_t ms_max = 24 * 3600 * 1000;

using Setters = std::map<std::string, Setter, std::less<>>;

Setters zookeeper_setters() {
  return {
      {"clientPort", port_into(&ZooConfig::client_port)},
      {"clientPortAddress", text_into(&ZooConfig::client_port_address)},
      {"secureClientPort", port_into(&ZooConfig::secure_client_port)},
      {"secureClientPortAddress", text_into(&ZooConfig::secure_client_port_address)},
      {"client.portUnification", boolean_into(&ZooConfig::client_port_takes_tls)},
      {"client.certReload", reload_into(&ZooConfig::client_tls)},
      {"audit.enable", boolean_into(&ZooConfig::audit)},
      {"sslQuorum", boolean_into(&ZooConfig::peers_speak_tls)},
      {"quorumListenOnAllIPs", boolean_into(&ZooConfig::peers_reach_all_addresses)},
      {"portUnification", boolean_into(&ZooConfig::peer_port_takes_both)},
      {"sslQuorumReloadCertFiles", reload_into(&ZooConfig::peer_tls)},
      {"dataDir", text_into(&ZooConfig::data_dir)},
      {"dataLogDir", text_into(&ZooConfig::data_log_dir)},
      {"datadir.autocreate", boolean_into(&ZooConfig::creates_data_dirs)},
      {"tickTime", number_into<std::int32_t>(&ZooConfig::tick_ms, 1, ms_max)},
      {"initLimit", number_into<std::int32_t>(&ZooConfig::init_limit_ticks, 1, ms_max)},
      {"syncLimit", number_into<std::int32_t>(&ZooConfig::sync_limit_ticks, 1, ms_max)},
      {"minSessionTimeout",
       number_into<std::int32_t>(&ZooConfig::session_timeout_ms_min, -1, ms_max)},
      {"maxSessionTimeout",
       number_into<std::int32_t>(&ZooConfig::session_timeout_ms_max, -1, ms_max)},
      {"maxClientCnxns",
       number_into<std::uint32_t>(&ZooConfig::connections_per_address_max, 0, 1U << 30)},
      {"maxCnxns", number_into<std::uint32_t>(&ZooConfig::connections_max, 0, 1U << 30)},
      {"globalOutstandingLimit",
       number_into<std::uint32_t>(&ZooConfig::requests_outstanding_max, 1, 1U << 30)},
      {"clientPortListenBacklog", number_into<std::int32_t>(&ZooConfig::listen_backlog, -1, 65535)},
      {"jute.maxbuffer", parse_frame_size},
      {"4lw.commands.whitelist", parse_words},
      {"skipACL", boolean_into(&ZooConfig::skip_acl)},
      {"enforceQuota", boolean_into(&ZooConfig::enforce_quota)},
      {"extendedTypesEnabled", boolean_into(&ZooConfig::extended_types)},
      {"znode.container.checkIntervalMs",
       number_into<std::int32_t>(&ZooConfig::container_check_interval_ms, 1, ms_max)},
      {"znode.container.maxPerMinute",
       number_into<std::uint32_t>(&ZooConfig::containers_per_minute_max, 1, 1U << 30)},
      {"znode.container.maxNeverUsedIntervalMs",
       number_into<std::int32_t>(&ZooConfig::container_never_used_ms, 0, INT32_MAX)},
      {"reconfigEnabled", boolean_into(&ZooConfig::reconfig_enabled)},
      {"standaloneEnabled", boolean_into(&ZooConfig::standalone_enabled)},
      {"readonlymode.enabled", boolean_into(&ZooConfig::read_only_mode)},
      {"DigestAuthenticationProvider.enabled", boolean_into(&ZooConfig::digest_enabled)},
      {"DigestAuthenticationProvider.superDigest", text_into(&ZooConfig::super_digest)},
      {"snapCount", number_into<std::uint64_t>(&ZooConfig::snapshot_count, 2, 1ULL << 40)},
      {"snapSizeLimitInKb", number_into<std::int64_t>(&ZooConfig::snapshot_log_kb, -1, 1LL << 40)},
      {"autopurge.snapRetainCount",
       number_into<std::uint32_t>(&ZooConfig::snapshots_retained, 0, 1U << 20)},
      {"autopurge.purgeInterval",
       number_into<std::uint32_t>(&ZooConfig::purge_interval_hours, 0, 1U << 20)},
      {"admin.enableServer", boolean_into(&ZooConfig::admin_enabled)},
      {"admin.serverPort", port_into(&ZooConfig::admin_port)},
      {"admin.serverAddress", text_into(&ZooConfig::admin_address)},
      {"admin.forceHttps", boolean_into(&ZooConfig::admin_speaks_tls)},
      {"admin.portUnification", boolean_into(&ZooConfig::admin_port_takes_both)},
      {"admin.needClientAuth", boolean_into(&ZooConfig::admin_needs_certificates)},
      {"admin.commandURL", text_into(&ZooConfig::admin_url)},
      {"metricsProvider.httpPort", port_into(&ZooConfig::metrics_port)},
      {"myid", parse_my_id_key},
      {"peerType", parse_peer_type},
      {"dynamicConfigFile", text_into(&ZooConfig::dynamic_file)},
  };
}

const Setters& setters() {
  static const Setters all = [] {
    Setters own = {
        {"synod.slowRequestMs", number_into<std::int32_t>(&ZooConfig::slow_request_ms, 0, ms_max)},
        {"synod.stateLimit", size_into(&ZooConfig::state_limit_bytes)},
        {"synod.backupLog", size_into(&ZooConfig::backup_log_size_bytes_max)},
        {"synod.peerKeyFile", parse_peer_key_file},
        {"synod.earlyCommit", boolean_into(&ZooConfig::early_commit)},
        {"synod.leaseMs", number_into<std::int32_t>(&ZooConfig::lease_ms, 0, ms_max)},
        {"synod.linearizableReads", boolean_into(&ZooConfig::linearizable_reads)},
    };
    own.merge(zookeeper_setters());
    return own;
  }();
  return all;
}

// What is missing may be there under a name that has no effect.
Error with_warning(const std::string& message, const ZooConfig& config) {
  return invalid(message + (config.warning.empty() ? "" : " (" + config.warning + ")"));
}

Status check_whole(ZooConfig& config) {
  if (config.data_dir.empty()) {
    return invalid("dataDir is missing");
  }
  if (config.data_log_dir.empty()) {
    config.data_log_dir = config.data_dir;
  }
  // One alone could not be replaced by an older one if it turned out to be damaged.
  config.snapshots_retained = std::max<std::uint32_t>(config.snapshots_retained, 2);
  if (config.admin_address.empty()) {
    config.admin_address = config.client_port_address;
  }
  if (config.metrics_address.empty()) {
    config.metrics_address = config.admin_address;
  }
  if (config.session_timeout_ms_min <= 0) {
    config.session_timeout_ms_min = 2 * config.tick_ms;
  }
  if (config.session_timeout_ms_max <= 0) {
    config.session_timeout_ms_max = 20 * config.tick_ms;
  }
  if (config.session_timeout_ms_min > config.session_timeout_ms_max) {
    return invalid(fmt::format("minSessionTimeout {} is above maxSessionTimeout {}",
                               config.session_timeout_ms_min, config.session_timeout_ms_max));
  }
  constexpr std::int32_t lease_ms_min = 30;
  const std::int32_t lease_ms_max = config.election_timeout_ms();
  if (config.lease_ms != 0 && (config.lease_ms < lease_ms_min || config.lease_ms > lease_ms_max)) {
    return invalid(
        fmt::format("synod.leaseMs: expected 0 (none), or {} to {} with tickTime={}, "
                    "found {}",
                    lease_ms_min, lease_ms_max, config.tick_ms, config.lease_ms));
  }
  return check_servers(config);
}

// What the admin server gives away, and where.
Result<bool> take_admin_key(const Property& p, ZooConfig& config) {
  constexpr std::int32_t interval_ms_max = 24 * 3600 * 1000;
  if (p.key == "admin.snapshot.enabled") {
    SYNOD_TRY_ASSIGN(config.admin_gives_snapshots, boolean_of(p));
  } else if (p.key == "admin.rateLimiterIntervalInMS") {
    SYNOD_TRY(number<std::int32_t>(p, 0, interval_ms_max, config.admin_snapshot_interval_ms));
  } else if (p.key == "metricsProvider.httpHost") {
    config.metrics_address = p.value;
  } else {
    return false;
  }
  return true;
}

// Keys that other files know.
Result<bool> take_by_others(const Property& p, ZooConfig& config) {
  for (const auto take :
       {take_server_line, take_tls_key, take_auth_key, take_admin_key, take_etcd_key}) {
    SYNOD_TRY_ASSIGN(const bool taken, take(p, config));
    if (taken) {
      return true;
    }
  }
  return false;
}

// A value that asks for nothing.
bool is_off(std::string_view value) {
  const std::string small = text::to_lower(text::trim(value));
  return small.empty() || small == "false" || small == "no" || small == "-1" || small == "0";
}

// False: nobody takes it.
Result<bool> set_key(const Property& p, ZooConfig& config) {
  const auto setter = setters().find(p.key);
  if (setter == setters().end()) {
    return take_by_others(p, config);
  }
  SYNOD_TRY(setter->second(p, config));
  return true;
}

// What is passed over, for one line of the log.
struct PassedOver {
  std::string without_effect;
  std::string unknown;

  static void add(std::string& list, const std::string& key) {
    list += (list.empty() ? "" : ", ") + key;
  }
  void add_unknown(const std::string& key, std::string_view plain) {
    const std::optional<std::string> meant = key_meant(plain);
    add(unknown, key + (meant.has_value() ? " (" + *meant + "?)" : ""));
  }
};

Status take_property(const Property& p, const std::string& written, ZooConfig& config,
                     PassedOver& passed) {
  const KeyGroup* group = find_key(p.key);
  if (group == nullptr || group->fate == KeyFate::obeyed) {
    SYNOD_TRY_ASSIGN(const bool taken, set_key(p, config));
    if (!taken) {
      passed.add_unknown(written, p.key);
    }
    return {};
  }
  if (group->fate == KeyFate::without_effect) {
    PassedOver::add(passed.without_effect, written);
    return {};
  }
  if (is_off(p.value)) {
    return {};
  }
  return mistake(p, fmt::format("not supported: {}. Remove this line", group->about));
}

// What the server's own line says of them counts, and may not contradict their keys.
Status take_client_ports(ZooConfig& config, const ServerLine& self) {
  const auto take = [&self](const char* key, const std::optional<ports::HostPort>& said,
                            std::optional<std::uint16_t>& port, std::string& address) -> Status {
    if (!said.has_value()) {
      return {};
    }
    if (port.value_or(said->port) != said->port) {
      return invalid(fmt::format("{} is {}, but server.{} says {}", key, *port, number_of(self.id),
                                 said->port));
    }
    port = said->port;
    address = said->host;
    return {};
  };
  SYNOD_TRY(take("clientPort", self.client, config.client_port, config.client_port_address));
  return take("secureClientPort", self.secure_client, config.secure_client_port,
              config.secure_client_port_address);
}

}  // namespace

Result<ZooConfig> parse_zoo_config(std::string_view saved) {
  ZooConfig config;
  config.text = to_utf8(saved);
  const std::string& text = config.text;
  // `synod status` and monitors need more than ZooKeeper's default of srvr alone, kazoo envi.
  config.four_letter_words = {"srvr", "ruok", "stat", "mntr", "isro", "envi"};
  PassedOver passed;
  for (const Property& p : parse_properties(text)) {
    constexpr std::string_view prefix = "zookeeper.";
    const bool quoted = p.value.size() > 1 && p.value.front() == '"' && p.value.back() == '"';
    if (quoted || p.value.contains(" #")) {  // in Java's properties, too
      config.warn(fmt::format("line {}: the value of {} is the whole rest of the line: {}", p.line,
                              p.key, p.value));
    }
    Property property = p;
    if (property.key.starts_with(prefix)) {
      property.key.erase(0, prefix.size());
    }
    SYNOD_TRY(take_property(property, p.key, config, passed));
  }
  if (!passed.unknown.empty()) {
    config.warn("these keys are unknown and have no effect: " + passed.unknown);
  }
  if (!passed.without_effect.empty()) {
    config.warn("these keys have no effect here: " + passed.without_effect);
  }
  if (const Status whole = check_whole(config); !whole) {
    return with_warning(whole.error().message, config);
  }
  return config;
}

Result<NodeId> parse_my_id(std::string_view text) {
  const std::string saved = to_utf8(text);
  const std::string_view line = text::trim(std::string_view(saved).substr(0, saved.find('\n')));
  const std::optional<NodeId> id = server_of(line);
  if (!id.has_value()) {
    return invalid(fmt::format("myid: expected a number from 0 to 255, found \"{}\"", line));
  }
  return *id;
}

Status complete_zoo_config(ZooConfig& config, const std::optional<std::string>& my_id_file) {
  if (my_id_file.has_value()) {
    SYNOD_TRY_ASSIGN(const NodeId id, parse_my_id(*my_id_file));
    if (config.my_id.has_value() && *config.my_id != id) {
      return invalid(fmt::format("myid is {} in {}/myid and {} in the configuration", number_of(id),
                                 config.data_dir, number_of(*config.my_id)));
    }
    config.my_id = id;
  }
  if (!config.my_id.has_value()) {
    if (!config.standalone()) {
      return invalid(
          fmt::format("{}/myid is missing: it identifies which server.N this is", config.data_dir));
    }
    config.my_id = config.servers.empty() ? NodeId(1) : config.servers.front().id;
  }
  const ServerLine* self = config.find_server(*config.my_id);
  if (!config.servers.empty() && self == nullptr) {
    return invalid(
        fmt::format("there is no server.{} line for this server", number_of(*config.my_id)));
  }
  if (self != nullptr && config.peer_observes.value_or(self->observer) != self->observer) {
    config.warn(fmt::format("peerType differs from the line of server.{}, which takes precedence",
                            number_of(self->id)));
  }
  if (self != nullptr) {
    SYNOD_TRY(take_client_ports(config, *self));
  }
  if (!config.client_port.has_value() && !config.secure_client_port.has_value() &&
      !config.etcd.port.has_value()) {
    return with_warning("clientPort is missing", config);
  }
  SYNOD_TRY(check_tls(config));
  SYNOD_TRY(check_etcd(config));
  return check_auth(config);
}

}  // namespace synod::coordinator
