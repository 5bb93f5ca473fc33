// zoo.cfg as ZooKeeper's operators write it, read into values.
//
// Keys that mean nothing here are accepted and named in one warning; keys that cannot be obeyed and
// would change what clients see are errors. Both the short keys and their `zookeeper.` spelling
// count.
//
// Source  Apache ZooKeeper 3.9.5, QuorumPeerConfig; Java's properties syntax.
// Errors  invalid_argument, naming the line or the key and what is expected.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "coordination/coordinator/config/client_auth.h"
#include "coordination/coordinator/config/etcd_keys.h"
#include "coordination/coordinator/config/tls_keys.h"
#include "platform/base/ids.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"

namespace synod::coordinator {

// The number N of server.N and myid, 0 to 255. NodeId() is nobody, so that server.0 is kept as 256:
// the lowest byte, which its clients' session ids begin with, is 0 as in ZooKeeper.
std::optional<NodeId> server_of(std::string_view number);
std::uint32_t number_of(NodeId server);

// server.N=host:peer_port:election_port[:role][;[client host:]client port][;[host:]TLS port]
struct ServerLine {
  NodeId id;
  ports::HostPort peer;             // the first of the two ports; ours for everything
  std::uint16_t election_port = 0;  // read, never used
  bool observer = false;
  std::uint32_t group = 0;                       // group.N; 0 without groups
  std::uint32_t weight = 1;                      // weight.N
  std::optional<ports::HostPort> client;         // after ';'
  std::optional<ports::HostPort> secure_client;  // after the second

  friend bool operator==(const ServerLine&, const ServerLine&) = default;
};

// What 4lw.commands.whitelist may name.
inline constexpr std::string_view four_letter_commands[] = {
    "ruok", "isro", "srvr", "stat", "conf", "cons", "crst", "srst", "dirs",
    "dump", "envi", "mntr", "wchs", "wchc", "wchp", "gtmk", "stmk", "hash"};

struct ZooConfig {
  std::optional<std::uint16_t> client_port;
  std::string client_port_address = "0.0.0.0";
  std::optional<std::uint16_t> secure_client_port;  // for TLS
  std::string secure_client_port_address = "0.0.0.0";
  bool client_port_takes_tls = false;  // client.portUnification: clientPort is for both
  TlsKeys client_tls;                  // ssl.*
  ClientAuth auth;
  EtcdKeys etcd;
  bool audit = false;                      // audit.enable
  bool peers_speak_tls = false;            // sslQuorum
  bool peer_port_takes_both = false;       // portUnification
  bool peers_reach_all_addresses = false;  // quorumListenOnAllIPs
  TlsKeys peer_tls;                        // ssl.quorum.*
  std::string data_dir;
  std::string data_log_dir;  // data_dir if not set
  std::int32_t tick_ms = 3000;
  std::int32_t init_limit_ticks = 10;
  std::int32_t sync_limit_ticks = 5;
  std::int32_t session_timeout_ms_min = 0;         // 2 ticks if not set
  std::int32_t session_timeout_ms_max = 0;         // 20 ticks if not set
  std::uint32_t connections_per_address_max = 60;  // 0: unlimited
  std::uint32_t connections_max = 0;               // 0: unlimited
  std::uint32_t requests_outstanding_max = 0;      // globalOutstandingLimit; 0: bytes alone count
  std::int32_t listen_backlog = 128;
  std::uint32_t frame_size_bytes_max = 0xfffff;  // jute.maxbuffer
  std::vector<ServerLine> servers;               // by id; empty: standalone
  std::map<std::uint32_t, std::vector<NodeId>> groups;
  std::map<NodeId, std::uint32_t> weights;
  std::string dynamic_file;                 // dynamicConfigFile: it has the lines of servers
  std::optional<bool> peer_observes;        // peerType
  std::set<std::string> four_letter_words;  // "*" is all
  bool skip_acl = false;
  bool extended_types = false;
  bool enforce_quota = false;
  bool reconfig_enabled = false;
  bool read_only_mode = false;          // readonlymode.enabled
  bool standalone_enabled = true;       // one voter alone is no ensemble, and becomes none
  bool linearizable_reads = false;      // synod.linearizableReads, ours
  bool early_commit = false;            // synod.earlyCommit, ours
  std::int32_t lease_ms = 0;            // synod.leaseMs, ours; 0: none
  std::int32_t slow_request_ms = 1000;  // synod.slowRequestMs, ours; 0: none is told
  // synod.stateLimit, ours; 0: none; not set: a quarter of the machine's memory.
  std::optional<std::uint64_t> state_limit_bytes;
  bool digest_enabled = true;
  std::string super_digest;
  // synod.backupLog, ours: how much of the log stays for backups that is needed for nothing else.
  std::uint64_t backup_log_size_bytes_max = std::uint64_t{1} << 30;
  // znode.container.*: how often the leader looks for empty containers and TTL nodes that are due,
  // how many go in a minute, and when one that never had a child goes; 0: never.
  std::int32_t container_check_interval_ms = 60'000;
  std::uint32_t containers_per_minute_max = 10'000;
  std::int32_t container_never_used_ms = 300'000;
  std::uint64_t snapshot_count = 100'000;   // slots, or writes, between snapshots
  std::int64_t snapshot_log_kb = 64 << 10;  // of log between them; 0 or less: no matter how much
  std::uint32_t snapshots_retained = 2;     // autopurge.snapRetainCount
  std::uint32_t purge_interval_hours = 0;   // autopurge.purgeInterval; 0: after each snapshot
  // The admin server: there if its port is set (ZooKeeper's is there unless it is disabled).
  bool admin_enabled = true;
  std::optional<std::uint16_t> admin_port;
  std::string admin_address;  // empty: clientPortAddress
  std::string admin_url = "/commands";
  bool admin_gives_snapshots = true;              // admin.snapshot.enabled
  std::int32_t admin_snapshot_interval_ms = 300;  // admin.rateLimiterIntervalInMS: at least
  bool admin_speaks_tls = false;                  // admin.forceHttps
  bool admin_port_takes_both = false;             // admin.portUnification: HTTP and HTTPS
  bool admin_needs_certificates = false;          // admin.needClientAuth
  std::optional<std::uint16_t> metrics_port;      // metricsProvider.httpPort
  std::string metrics_address;                    // metricsProvider.httpHost; empty: admin_address

  // Of this node; from `myid` in the file (ours), or from read_my_id. 1 when standalone.
  std::optional<NodeId> my_id;

  bool creates_data_dirs = true;  // datadir.autocreate

  // One sentence about the keys that had no effect; empty if there were none.
  std::string warning;
  std::string text;  // the file, as given

  // One more sentence of the warning.
  void warn(const std::string& sentence);
  const ServerLine* find_server(NodeId id) const;
  std::size_t voters() const;
  // Failure detection follows tickTime, within what a busy machine can keep and a user will wait.
  std::int32_t election_timeout_ms() const { return std::clamp(tick_ms, 500, 1000); }
  bool standalone() const { return servers.empty() || (servers.size() < 2 && standalone_enabled); }
};

Result<ZooConfig> parse_zoo_config(std::string_view text);

// Lines server.N, group.N and weight.N alone, as a client's reconfig has them; others are errors.
// What they amount to is not checked: check_servers().
Result<ZooConfig> parse_server_lines(std::string_view text);
// What the file of dynamicConfigFile says, into a configuration that names none itself.
Status take_dynamic_config(ZooConfig& config, std::string_view text);
// Sorted by id, a voter among them, groups that fit.
Status check_servers(ZooConfig& config);

// The content of dataDir/myid: a number from 0 to 255 on its first line.
Result<NodeId> parse_my_id(std::string_view text);

// Decides the id (the file's content, if there is one) and checks what can be checked only then:
// a server line for it, a client port.
Status complete_zoo_config(ZooConfig& config, const std::optional<std::string>& my_id_file);

// The text of /zookeeper/config.
std::string config_node_text(const ZooConfig& config);

// The members that /zookeeper/config tells. malformed.
Result<ZooConfig> parse_members(const std::string& config_node);

}  // namespace synod::coordinator
