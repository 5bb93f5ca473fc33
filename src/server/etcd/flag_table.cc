#include "server/etcd/flag_table.h"

#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

using EtcdKind = EtcdFlag::Kind;

constexpr EtcdFlag listed_flags[] = {
    {"config-file", EtcdKind::path, "etcd's YAML file; flags and variables are then ignored"},
    {"name", EtcdKind::text, "this member's name in --initial-cluster"},
    {"data-dir", EtcdKind::path, "the data directory (default: NAME.etcd)", "dataDir"},
    {"wal-dir", EtcdKind::path, "a separate directory for the log", "dataLogDir"},
    {"listen-client-urls", EtcdKind::text, "URLs to listen on (default: http://127.0.0.1:2379)"},
    {"listen-client-http-urls", EtcdKind::text, "further URLs to listen on"},
    {"listen-metrics-urls", EtcdKind::text, "URLs that serve only metrics and health"},
    {"advertise-client-urls", EtcdKind::text, "URLs at which clients reach this member"},
    {"initial-cluster", EtcdKind::text, "NAME=URL,... of all members"},
    {"initial-cluster-state", EtcdKind::text,
     "new (default), which waits for all members, or existing after etcdctl member add"},
    {"listen-peer-urls", EtcdKind::text, "the URL to listen on for the other members"},
    {"initial-advertise-peer-urls", EtcdKind::text, "this member's URL in --initial-cluster"},
    {"cert-file", EtcdKind::path, "the certificate for clients"},
    {"key-file", EtcdKind::path, "its key"},
    {"trusted-ca-file", EtcdKind::path, "the CA of client certificates"},
    {"client-cert-auth", EtcdKind::toggle, "require client certificates"},
    {"peer-cert-file", EtcdKind::path, "the certificate for other members"},
    {"peer-key-file", EtcdKind::path, "its key"},
    {"peer-trusted-ca-file", EtcdKind::path, "the CA of the other members"},
    {"peer-client-cert-auth", EtcdKind::toggle, "members with TLS always require certificates"},
    {"peer-skip-client-san-verification", EtcdKind::toggle,
     "do not check the host in the certificate of a member that connects"},
    {"cipher-suites", EtcdKind::text, "the TLS cipher suites that are allowed"},
    {"tls-min-version", EtcdKind::text, "TLS1.2 (default) or TLS1.3"},
    {"tls-max-version", EtcdKind::text, "TLS1.2 or TLS1.3 (default)"},
    {"quota-backend-bytes", EtcdKind::text, "the memory for keys and their history",
     "synod.etcd.quota", "0"},
    {"max-request-bytes", EtcdKind::text, "the largest request"},
    {"max-txn-ops", EtcdKind::text, "operations in a transaction"},
    {"auth-token-ttl", EtcdKind::text, "seconds until an unused token expires (default: 3600)",
     "synod.etcd.tokenSeconds", "0"},
    {"auto-compaction-mode", EtcdKind::text, "periodic (default) or revision"},
    {"auto-compaction-retention", EtcdKind::text,
     "the history to keep: hours, or 30m (default: 1); or a number of revisions"},
    {"watch-progress-notify-interval", EtcdKind::text, "between notifications of an idle watch"},
    {"log-level", EtcdKind::text, "debug, info (default), warn or error"},
    {"force-new-cluster", EtcdKind::toggle, "after a lost quorum, continue as the only member"},
    {"version", EtcdKind::toggle, "print the version and exit"},
    {"initial-cluster-token", EtcdKind::ignored, "ensembles tell each other apart by a random ID"},
    {"heartbeat-interval", EtcdKind::ignored, "failure detection is not configured by this flag"},
    {"election-timeout", EtcdKind::ignored, "failure detection is not configured by this flag"},
    {"snapshot-count", EtcdKind::ignored, "snapshots are scheduled by the size of the log"},
};

constexpr std::string_view use_own_ca = "use a CA that issues certificates for this purpose only";
constexpr std::string_view no_revocation = "certificates are not checked for revocation";

constexpr EtcdFlag other_flags[] = {
    {"enable-v2", EtcdKind::ignored, "the v2 API is not served", "", "false"},
    {"auth-token", EtcdKind::ignored, "tokens expire by --auth-token-ttl", "", "simple"},
    {"log-outputs", EtcdKind::ignored, "the log goes to standard error", "", "stderr"},
    {"cors", EtcdKind::ignored, "pages of other origins may not call the gateway"},
    {"client-crl-file", EtcdKind::unsupported, no_revocation},
    {"peer-crl-file", EtcdKind::unsupported, no_revocation},
    {"client-cert-allowed-hostname", EtcdKind::unsupported, use_own_ca},
    {"peer-cert-allowed-cn", EtcdKind::unsupported, use_own_ca},
    {"peer-cert-allowed-hostname", EtcdKind::unsupported, use_own_ca},
    {"peer-client-cert-file", EtcdKind::unsupported, "--peer-cert-file serves both directions"},
    {"peer-client-key-file", EtcdKind::unsupported, "--peer-key-file serves both directions"},
    {"ca-file", EtcdKind::unsupported, "use --trusted-ca-file"},
    {"peer-ca-file", EtcdKind::unsupported, "use --peer-trusted-ca-file"},
    {"auto-tls", EtcdKind::unsupported, "use --cert-file", "", "false"},
    {"peer-auto-tls", EtcdKind::unsupported, "use --peer-cert-file", "", "false"},
    {"host-whitelist", EtcdKind::unsupported, "host names are not checked", "", "*"},
    {"bcrypt-cost", EtcdKind::unsupported, "the cost is always 10", "", "10"},
    {"enable-grpc-gateway", EtcdKind::unsupported, "the gateway is always served", "", "true"},
    {"proxy", EtcdKind::unsupported, "there is no proxy mode", "", "off"},
    {"discovery", EtcdKind::unsupported, "use --initial-cluster"},
    {"discovery-srv", EtcdKind::unsupported, "use --initial-cluster"},
    {"discovery-token", EtcdKind::unsupported, "use --initial-cluster"},
    {"discovery-endpoints", EtcdKind::unsupported, "use --initial-cluster"},
};

// They tune parts of etcd that have no counterpart. A name that ends with '-' is a prefix.
constexpr std::string_view tuning_flags =
    "backend- bootstrap-defrag-threshold-megabytes client-cert-file client-key-file "
    "compact-hash-check- compaction- corrupt-check-time debug discovery- distributed-tracing- "
    "downgrade-check-time enable-distributed-tracing enable-lease-checkpoint "
    "enable-lease-checkpoint-persist enable-log-rotation enable-pprof enable-v2v3 feature-gates "
    "grpc-keepalive- initial-corrupt-check initial-election-tick-advance log-format log-output "
    "log-package-levels log-rotation-config-json logger max-concurrent-streams max-learners "
    "max-snapshots max-wals memory-mlock metrics next-cluster-version-compatible pre-vote proxy- "
    "raft- self-signed-cert-validity snapshot-catchup-entries socket-reuse- "
    "stop-grpc-service-on-defrag "
    "strict-reconfig-check txn-mode-write-with-shared-buffer unsafe-no-fsync v2-deprecation "
    "wait-cluster-ready-timeout warning-";

}  // namespace

std::span<const EtcdFlag> listed_etcd_flags() { return listed_flags; }

std::vector<std::string_view> ignored_etcd_flags() {
  std::vector<std::string_view> names = text::fields(tuning_flags);
  for (const auto table : {listed_etcd_flags(), std::span<const EtcdFlag>(other_flags)}) {
    for (const EtcdFlag& flag : table) {
      if (flag.kind == EtcdKind::ignored) {
        names.push_back(flag.name);
      }
    }
  }
  return names;
}

std::optional<EtcdFlag> find_etcd_flag(std::string_view name) {
  constexpr std::string_view experimental = "experimental-";
  name.remove_prefix(name.starts_with(experimental) ? experimental.size() : 0);
  for (const auto table : {listed_etcd_flags(), std::span<const EtcdFlag>(other_flags)}) {
    for (const EtcdFlag& flag : table) {
      if (flag.name == name) {
        return flag;
      }
    }
  }
  for (const std::string_view known : text::fields(tuning_flags)) {
    if (known.ends_with('-') ? name.starts_with(known) : name == known) {
      return EtcdFlag{known};
    }
  }
  return std::nullopt;
}

}  // namespace synod::cli
