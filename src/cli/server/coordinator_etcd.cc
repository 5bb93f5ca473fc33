// `synod etcd`: a coordinator configured by etcd's flags and ETCD_* variables. They become
// DATA_DIR/etcd.zoo.cfg. What has no equivalent is rejected by name.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "cli/client/session.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "cli/server/coordinator.h"
#include "coordination/coordinator/config/properties.h"
#include "coordination/coordinator/node.h"
#include "platform/base/text/strings.h"
#include "platform/http/client.h"
#include "platform/machine/disk.h"
#include "platform/machine/posix/service_notify.h"

namespace synod::cli {

namespace {

struct EtcdFlag {
  const char* name;
  const char* key;  // of zoo.cfg, if the value goes there as it is
  const char* help;
};

constexpr EtcdFlag etcd_flags[] = {
    {"name", "", "this member's name in --initial-cluster"},
    {"data-dir", "dataDir", "the data directory (default: NAME.etcd)"},
    {"wal-dir", "dataLogDir", "a separate directory for the log"},
    {"listen-client-urls", "", "one URL to listen on (default: http://127.0.0.1:2379)"},
    {"advertise-client-urls", "synod.etcd.advertiseUrl", "one URL at which clients reach it"},
    {"initial-cluster", "", "NAME=URL,... of all members; their IDs follow the names' order"},
    {"listen-peer-urls", "", "this member's URL in --initial-cluster, or its port on 0.0.0.0"},
    {"initial-advertise-peer-urls", "", "this member's URL in --initial-cluster"},
    {"cert-file", "synod.etcd.certFile", "the certificate for clients"},
    {"key-file", "synod.etcd.keyFile", "its key"},
    {"trusted-ca-file", "synod.etcd.trustedCaFile", "the CA of client certificates"},
    {"peer-cert-file", "ssl.quorum.keyStore.location", "the certificate for other members"},
    {"peer-key-file", "synod.peerKeyFile", "its key"},
    {"peer-trusted-ca-file", "ssl.quorum.trustStore.location", "the CA of the other members"},
    {"quota-backend-bytes", "synod.etcd.quota", "the memory for keys and their history"},
    {"max-request-bytes", "synod.etcd.maxRequestBytes", "the largest request"},
    {"max-txn-ops", "synod.etcd.maxTxnOps", "operations in a transaction"},
    {"auth-token-ttl", "synod.etcd.tokenSeconds",
     "seconds until an unused token expires (default: 3600)"},
    {"auto-compaction-retention", "", "how long history is kept: hours, or 30m (default: 1)"},
    {"watch-progress-notify-interval", "", "between notifications of an idle watch"},
};
constexpr const char* etcd_toggles[] = {"client-cert-auth", "peer-client-cert-auth"};
constexpr std::pair<const char*, const char*> etcd_flags_without_effect[] = {
    {"initial-cluster-token", "ensembles tell each other apart by a random ID"},
    {"initial-cluster-state", "a member with an empty directory asks the others"},
    {"heartbeat-interval", "failure detection is not configured by this flag"},
    {"election-timeout", "failure detection is not configured by this flag"},
    {"snapshot-count", "snapshots are scheduled by the size of the log"}};

Error etcd_usage(std::string message) { return {ErrorCode::invalid_argument, std::move(message)}; }

class EtcdTranslation {
 public:
  void declare(Flags& flags) {
    for (const EtcdFlag& flag : etcd_flags) {
      const std::string_view name = flag.name;
      if (name.ends_with("-file") || name.ends_with("-dir")) {
        flags.path(flag.name, &values_[flag.name], flag.help);
      } else {
        flags.text(flag.name, &values_[flag.name], flag.help);
      }
    }
    flags.toggle(etcd_toggles[0], &checks_clients_, "require client certificates");
    flags.toggle(etcd_toggles[1], &checks_peers_, "members with TLS always require certificates");
    for (const auto& [name, why] : etcd_flags_without_effect) {
      flags.without_meaning(name, why);
    }
    flags.environment_prefix("ETCD_");
  }

  const std::string& directory() { return values_["data-dir"]; }

  Result<std::string> zoo_config() {
    SYNOD_TRY(reject_unknown_variables());
    if (values_["name"].empty()) {
      values_["name"] = "default";
    }
    if (directory().empty()) {
      values_["data-dir"] = values_["name"] + ".etcd";
    }
    if (values_["quota-backend-bytes"] == "0") {  // etcd's default, not "none"
      values_["quota-backend-bytes"].clear();
    }
    text_ = "# Written by `synod etcd` at each start.\ntickTime=1000\n";
    for (const EtcdFlag& flag : etcd_flags) {
      const std::string& value = values_[flag.name];
      if (value.find_first_of("\\\r\n") != std::string::npos) {
        return etcd_usage(fmt::format("--{} has a backslash or a line break", flag.name));
      }
      if (*flag.key != '\0' && !value.empty()) {
        text_ += fmt::format("{}={}\n", flag.key, value);
      }
    }
    SYNOD_TRY(add_client_port());
    SYNOD_TRY(add_members());
    SYNOD_TRY(add_durations());
    return text_;
  }

 private:
  // One of them may ask for a protection. Kubernetes sets some for a Service named etcd.
  Status reject_unknown_variables() const {
    for (const auto& [variable, value] : own_environment()) {
      std::string name = text::to_lower(variable);
      std::replace(name.begin(), name.end(), '_', '-');
      if (!variable.starts_with("ETCD_") || value.empty() || name.starts_with("etcd-port") ||
          name.starts_with("etcd-service-")) {
        continue;
      }
      name.erase(0, name.find('-') + 1);
      if (!values_.contains(name) && std::ranges::count(etcd_toggles, name) == 0 &&
          std::ranges::none_of(etcd_flags_without_effect,
                               [&](const auto& flag) { return name == flag.first; })) {
        return etcd_usage(variable + " is not supported");
      }
    }
    return {};
  }

  static Result<http::Url> one_url(const std::string& flag, const std::string& value) {
    Result<http::Url> url = http::parse_url(value);
    if (!url.ok() || value.find(',') != std::string::npos) {
      return etcd_usage(
          fmt::format("--{}: expected one URL (0.0.0.0 is all addresses), found {}", flag, value));
    }
    return url;
  }

  Status add_client_port() {
    const std::string& listen = values_["listen-client-urls"];
    SYNOD_TRY_ASSIGN(
        const http::Url url,
        one_url("listen-client-urls", listen.empty() ? "http://127.0.0.1:2379" : listen));
    if (!values_["advertise-client-urls"].empty()) {
      SYNOD_TRY(one_url("advertise-client-urls", values_["advertise-client-urls"]));
    }
    if (url.tls == values_["cert-file"].empty()) {
      return etcd_usage("--cert-file and https in --listen-client-urls require each other");
    }
    if (checks_clients_ == values_["trusted-ca-file"].empty()) {
      return etcd_usage("--client-cert-auth and --trusted-ca-file require each other");
    }
    text_ += fmt::format("synod.etcd.address={}\nsynod.etcd.port={}\n", url.endpoint.host,
                         url.endpoint.port);
    return {};
  }

  Status add_members() {
    std::map<std::string, std::string> members;
    for (const std::string_view member : text::fields(values_["initial-cluster"], ", ")) {
      const std::size_t sign = member.find('=');
      if (!members.emplace(member.substr(0, sign), member.substr(sign + 1)).second) {
        return etcd_usage("--initial-cluster: a member has one URL");
      }
    }
    if (!members.empty() && !members.contains(values_["name"])) {
      return etcd_usage("--initial-cluster does not list --name " + values_["name"]);
    }
    if (members.size() < 2) {
      return {};  // no peer port is opened
    }
    const bool has_tls = !values_["peer-cert-file"].empty();
    if (checks_peers_ && !has_tls) {
      return etcd_usage("--peer-client-cert-auth requires --peer-cert-file");
    }
    text_ += has_tls ? "sslQuorum=true\n" : "";
    int id = 0;
    for (const auto& [name, given] : members) {
      SYNOD_TRY_ASSIGN(const http::Url url, one_url("initial-cluster", given));
      if (url.tls != has_tls) {
        return etcd_usage("--peer-cert-file and https in --initial-cluster require each other");
      }
      // The second port is never used.
      text_ += fmt::format("server.{}={}:1\n", ++id, ports::to_string(url.endpoint));
      if (name == values_["name"]) {
        text_ += fmt::format("myid={}\n", id);
        SYNOD_TRY(add_own_peer_port(given, url));
      }
    }
    return {};
  }

  Status add_own_peer_port(const std::string& given, const http::Url& url) {
    const std::string& advertised = values_["initial-advertise-peer-urls"];
    const std::string& listen = values_["listen-peer-urls"];
    if (!advertised.empty() && advertised != given) {
      return etcd_usage("--initial-advertise-peer-urls differs from --initial-cluster");
    }
    if (listen == fmt::format("{}://0.0.0.0:{}", url.tls ? "https" : "http", url.endpoint.port)) {
      text_ += "quorumListenOnAllIPs=true\n";
    } else if (!listen.empty() && listen != given) {
      return etcd_usage("--listen-peer-urls must be " + given + ", or its port on 0.0.0.0");
    }
    return {};
  }

  Status add_durations() {
    if (const std::string& kept = values_["auto-compaction-retention"]; !kept.empty()) {
      std::uint32_t hours = 0;
      SYNOD_TRY_ASSIGN(const Duration span,
                       parse_duration(coordinator::parse_number(kept, hours) ? kept + "h" : kept));
      text_ += fmt::format("synod.etcd.historySeconds={}\n", span.seconds());
    }
    if (const std::string& every = values_["watch-progress-notify-interval"]; !every.empty()) {
      SYNOD_TRY_ASSIGN(const Duration span, parse_duration(every));
      text_ += fmt::format("synod.etcd.progressIntervalMs={}\n", span.millis());
    }
    return {};
  }

  std::map<std::string, std::string> values_;
  bool checks_clients_ = false;
  bool checks_peers_ = false;
  std::string text_;
};

Result<std::string> write_etcd_config(EtcdTranslation& translation) {
  SYNOD_TRY_ASSIGN(const std::string text, translation.zoo_config());
  const std::string directory = translation.directory();
  const auto disk = machine::make_disk();
  SYNOD_TRY_ASSIGN(const bool has_theirs, disk->exists(directory + "/member/snap/db"));
  SYNOD_TRY_ASSIGN(const bool has_ours, disk->exists(directory + "/snapshots"));
  if (has_theirs && !has_ours) {
    return etcd_usage(directory +
                      " holds etcd's data, which must be imported first: etcdctl snapshot save "
                      "FILE, then synod import --etcd FILE");
  }
  const std::string path = directory + "/etcd.zoo.cfg";
  SYNOD_TRY(disk->make_directories(directory));
  SYNOD_TRY(ports::write_file_atomically(*disk, path, text));
  return path;
}

// Published units have Type=notify: systemd kills a server that stays silent.
void notify_when_ready(machine::Machine& machine, coordinator::NodeOptions& options) {
  options.on_etcd_ready = [&log = machine.log(), socket = own_environment()["NOTIFY_SOCKET"]] {
    if (const Status told = socket.empty() ? Status() : machine::notify_ready(socket); !told.ok()) {
      log.warning("etcd", "systemd was not notified: {}", told.error().message);
    }
  };
}

}  // namespace

int etcd_main(const std::vector<std::string>& arguments) {
  EtcdTranslation translation;
  Flags flags("etcd");
  translation.declare(flags);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const Result<std::string> path = write_etcd_config(translation);
  if (!path.ok()) {
    std::fputs(fmt::format("synod etcd: {}\n", flags.as_given(path.error().message)).c_str(),
               stderr);
    return path.error().code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
  }
  return run_coordinator({.config_path = *path, .prepare = notify_when_ready});
}

}  // namespace synod::cli
