#include "cli/cluster/etcd_status.h"

#include <fmt/format.h>

#include <cstdlib>

#include "server/calls/rights_client.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/installed.h"
#include "server/session/etcd_usage.h"

namespace synod::cli {
namespace {

class EtcdProbe {
 public:
  EtcdProbe(const TargetOptions& options, const std::string& config) {
    const auto file = [&](const char* key) {
      return options.tls.empty() ? setting_in(config, key) : options.tls;
    };
    tls_.certificate_path = file("synod.etcd.certFile");
    tls_.key_path = file("synod.etcd.keyFile");
    tls_.authority_path = file("synod.etcd.trustedCaFile");
  }

  Result<json::Value> inspect(const std::string& url) {
    SYNOD_TRY_ASSIGN(const std::string metrics, ask(url, "/metrics"));
    if (!metrics.contains("\netcd_server_has_leader ")) {
      return Error{ErrorCode::unsupported, url + " does not serve etcd's API"};
    }
    const EtcdUsage usage{
        value_in(metrics, "etcd_debugging_mvcc_keys_total"),
        value_in(metrics, "etcd_mvcc_db_total_size_in_bytes"),
        value_in(metrics, "etcd_server_quota_backend_bytes"),
        document(url, "/health?serializable=true")["health"].as_string() == "false"};
    const bool has_quorum = value_in(metrics, "etcd_server_has_leader") == 1;
    if (!has_quorum) {
      problems_.push("there is no quorum: start the other members, or see docs/etcd.md");
    }
    if (usage.no_space || usage.is_near_quota()) {
      problems_.push(
          "the quota is nearly or fully used: delete keys, run etcdctl compaction REVISION, "
          "and then etcdctl alarm disarm");
    }
    json::Value members = json::Value::array();
    const json::Value listed = document(url, "/v3/cluster/member/list", "{}");
    for (const json::Value& member : listed["members"].items()) {
      members.push(inspect_member(member));
    }
    return json::Value::object({{"quorum", has_quorum},
                                {"members", members},
                                {"keys", usage.keys},
                                {"size_bytes", usage.size_bytes},
                                {"quota_bytes", usage.quota_bytes},
                                {"no_space", usage.no_space},
                                {"usage", usage.text()},
                                {"problems", problems_}});
  }

 private:
  static std::int64_t value_in(const std::string& metrics, const std::string& name) {
    const std::size_t at = metrics.find("\n" + name + " ");
    return at == std::string::npos
               ? 0
               : static_cast<std::int64_t>(std::strtod(&metrics[at + name.size() + 2], nullptr));
  }

  json::Value inspect_member(const json::Value& member) {
    const auto& urls = member["clientURLs"].items();
    const std::string url(urls.empty() ? "" : urls.front().as_string());
    const auto metrics = ask(url, "/metrics");
    const bool serves = metrics && value_in(*metrics, "etcd_server_has_leader") == 1;
    const char* state = !metrics                                            ? "unreachable"
                        : !serves                                           ? "without a leader"
                        : value_in(*metrics, "etcd_server_is_leader") == 1  ? "the leader"
                        : value_in(*metrics, "etcd_server_is_learner") == 1 ? "a learner"
                                                                            : "a follower";
    if (!serves) {
      problems_.push(fmt::format("{} is {}", member["name"].as_string(), state));
    }
    return json::Value::object({{"name", member["name"]}, {"url", url}, {"state", state}});
  }

  json::Value document(const std::string& url, const char* path, const char* body = "") {
    return json::parse(ask(url, path, body).value_or("")).value_or({});
  }

  // Not by the Session's client, which would show the user's token.
  Result<std::string> ask(const std::string& url, const char* path, const char* body = "") {
    SYNOD_TRY_ASSIGN(const auto parsed, http::parse_url(url));
    const bool is_secure = url.starts_with("https:");
    if (is_secure && !tls_.enabled()) {
      return Error{ErrorCode::invalid_argument,
                   "pass --tls: a file with a key, a certificate and the CA"};
    }
    http::Client client(session_.lane(), session_.machine().network(),
                        {.tls = is_secure ? tls_ : ports::Tls()});
    http::Request request;
    request.body = body;
    request.method = request.body.empty() ? "GET" : "POST";
    request.target = path;
    Result<std::string> text = Error{ErrorCode::closed, "interrupted"};
    const auto call = client.request(
        parsed.endpoint, std::move(request), {.timeout = Duration::seconds(5)},
        [&](const Result<http::Response>& answer) {
          text = answer ? Result<std::string>(answer->body) : with_context(url, answer.error());
          session_.machine().stop();
        });
    session_.turn();
    return text;
  }

  Session session_;
  ports::Tls tls_;
  json::Value problems_ = json::Value::array();
};

std::string own_etcd_url(const std::string& config) {
  const std::string host = setting_in(config, "synod.etcd.address");
  return fmt::format("{}://{}:{}",
                     setting_in(config, "synod.etcd.certFile").empty() ? "http" : "https",
                     host == "0.0.0.0" || host == "::" ? "127.0.0.1"
                     : !host.contains(':')             ? host
                                                       : "[" + host + "]",
                     setting_in(config, "synod.etcd.port"));
}

}  // namespace

void add_etcd_flag(Flags& flags, std::string* url) {
  flags.text("etcd=URL", url, "inspect `synod etcd` at this client URL; or give its data as --dir");
}

std::optional<int> report_etcd(const std::string& command, const TargetOptions& options,
                               const std::string& url) {
  const std::string config = options.directory.empty()
                                 ? ""
                                 : read_content(options.directory + "/etcd.zoo.cfg").value_or("");
  if (url.empty() && config.empty()) {
    return std::nullopt;
  }
  const auto found = EtcdProbe(options, config)
                         .inspect(url.empty()            ? own_etcd_url(config)
                                  : !url.contains("://") ? "http://" + url
                                                         : url);
  if (!found) {
    return fail(command, found.error());
  }
  const json::Value& report = *found;
  const auto& problems = report["problems"].items();
  if (options.output == "json") {
    print_json(report);
  } else {
    for (const json::Value& one : report["members"].items()) {
      stdio::println(" member   {} is {}  {}", one["name"].as_string(), one["state"].as_string(),
                     one["url"].as_string());
    }
    stdio::println(" etcd     {}", report["usage"].as_string());
    for (const json::Value& one : problems) {
      stdio::println(" problem  {}", one.as_string());
    }
    stdio::println(" health   {}", problems.empty() ? "Healthy" : "Degraded");
  }
  return !report["quorum"].as_bool()                ? exit_unreachable
         : command == "doctor" && !problems.empty() ? exit_failed
                                                    : exit_success;
}

}  // namespace synod::cli
