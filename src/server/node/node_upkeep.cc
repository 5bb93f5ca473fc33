#include "server/node/node_upkeep.h"

#include <sys/resource.h>

#include <algorithm>

#include "orchestration/agent/master_source.h"
#include "platform/access/digest.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"
#include "server/config/content.h"
#include "server/config/expiry.h"
#include "server/config/secret_file.h"
#include "server/node/ca_record.h"
#include "server/node/host_names.h"
#include "server/node/ingress_metrics.h"
#include "server/node/moved_route.h"

namespace synod::cli {
namespace {

constexpr Duration renewal_retry = Duration::seconds(2);
// The master has no such route, or refuses this node.
constexpr Duration renewal_retry_unsupported = Duration::seconds(60);
// A name becomes free when its node is removed.
constexpr Duration name_claim_interval = Duration::seconds(20);

json::Value machine_document(ports::Lane& lane, const ports::Host& host,
                             const std::string& work_dir, bool is_root) {
  rlimit descriptors{};
  ::getrlimit(RLIMIT_NOFILE, &descriptors);
  const ports::Space space = host.disk_space(work_dir).value_or({});
  return json::Value::object({{"version", SYNOD_VERSION},
                              {"now_at_ms", lane.wall().millis},
                              {"boot_id", host.boot_id()},
                              {"is_root", is_root},
                              {"descriptors_max", std::uint64_t{descriptors.rlim_cur}},
                              {"disk_guard", true},  // for `doctor` of 0.8.0
                              {"disk_total_bytes", space.total_bytes},
                              {"disk_available_bytes", space.available_bytes}});
}

// As masters list the agent.
std::string agent_address(const agent::Options& options, const ports::Network& network) {
  std::string host = options.advertise_ip.empty() ? options.ip : options.advertise_ip;
  if (host == "0.0.0.0" || host == "::") {
    const auto addresses = network.local_addresses();
    host = addresses.empty() ? "127.0.0.1" : addresses.front().host;
  }
  return ports::to_string(
      ports::Address{host, options.advertise_port != 0 ? options.advertise_port : options.port});
}

}  // namespace

class NodeUpkeep::Renewal {
 public:
  Renewal(ports::Lane& lane, ports::Network& network, const ports::Host& host,
          const agent::Options& options, RoleFollower* role)
      : lane_(lane),
        host_(host),
        tls_(options.tls),
        address_(agent_address(options, network)),
        client_(lane, network, {.tls = options.tls}) {
    // If --master is wrong, the agent itself says so.
    source_ = agent::make_master_source(
                  {options.master, options.zk_session_timeout, options.coordinators}, lane, network,
                  [this, role](const std::optional<ports::HostPort>& master) {
                    if (role != nullptr) {
                      role->follow(master);
                    }
                    named_ = master_ = master;
                    refused_until_ = {};
                    ask_after(Duration());
                  })
                  .value_or(nullptr);
  }
  ~Renewal() { lane_.cancel(timer_); }
  Renewal(const Renewal&) = delete;
  Renewal& operator=(const Renewal&) = delete;

 private:
  void ask_after(Duration delay) {
    lane_.cancel(timer_);
    timer_ = lane_.after(delay, [this] { ask(); });
  }

  void ask() {
    if (!master_) {
      return;
    }
    // Read once: agents of one machine share the file, and another may replace it at any time.
    const std::string own = read_content(tls_.certificate_path).value_or("");
    // A refusal holds for one certificate: an expired one is replaced by another way meanwhile.
    if (std::exchange(presented_, own) == own && lane_.now() < refused_until_) {
      return ask_after(renewal_retry);
    }
    refused_until_ = {};
    auto chain = machine::certificates_in(own);
    if (chain.empty()) {  // not PEM
      chain =
          machine::read_certificates(tls_.certificate_path, tls_.certificate_password).value_or({});
    }
    std::string certificates;
    for (const auto& one : chain) {
      certificates += one.pem;
    }
    json::Value body = json::Value::object({{"address", address_},
                                            {"certificates", certificates},
                                            {"revision", revision_},
                                            {"problem", problem_}});
    if (is_unnamed_ && !chain.empty() && (is_due_ || lane_.now() >= claim_at_)) {
      claim_at_ = lane_.now() + name_claim_interval;
      if (names_.empty()) {
        names_ = own_host_names(host_, joined_address(chain.front()));
      }
      body.set("names", json::Value::Array(names_.begin(), names_.end()));
    }
    new_key_.clear();
    if (std::exchange(is_due_, false)) {
      const auto pair = machine::make_key();
      const auto signature = pair ? machine::sign_text(own, pair->public_key) : pair.error();
      if (signature) {
        new_key_ = pair->key;
        body.set("public_key", pair->public_key).set("signature", access::to_base64url(*signature));
      }
    }
    http::Request request;
    request.method = "POST";
    request.target = std::string(ca_route) + "/node";
    request.headers.set("content-type", "application/json");
    request.body = json::to_string(body);
    call_ =
        client_.request(*master_, std::move(request), {},
                        [this](const Result<http::Response>& answer) { ask_after(take(answer)); });
  }

  // Returns when to ask again.
  Duration take(const Result<http::Response>& answer) {
    const int status = answer ? answer->status : 0;
    if (status != 200) {
      const auto leader =
          http::parse_url(status == 307 ? std::string(answer->headers.get("location")) : "");
      master_ = leader ? leader->endpoint : named_;
      if (status == 0) {
        source_->refresh();
      } else if (!new_key_.empty()) {
        lane_.log().warning("tls", "the certificate was not renewed: {}", answer->body);
      }
      if (status == 404 || status == 403) {
        refused_until_ = lane_.now() + renewal_retry_unsupported;
      }
      return renewal_retry;
    }
    const json::Value body = json::parse(answer->body).value_or({});
    const Duration usual = std::max(Duration::millis(body["next_ms"].as_int()), renewal_retry);
    if (body.find("trust") == nullptr) {
      return usual;
    }
    const Trust trust = trust_from_json(body["trust"]);
    std::optional<machine::Identity> renewed;
    if (body.find("certificate") != nullptr) {
      renewed = {std::string(body["certificate"].as_string()), new_key_};
    }
    // The file is compared each time: an operator may have installed another one.
    const Status updated = update(trust, renewed);
    const std::string problem = updated ? "" : updated.error().message;
    if (std::exchange(problem_, problem) != problem && !problem.empty()) {
      lane_.log().warning("tls", "cannot update the node's certificate: {}", problem);
    }
    is_unnamed_ = body["unnamed"].as_bool();
    is_due_ = body["renew"].as_bool() && !renewed;
    if (!updated) {
      return usual;
    }
    const bool has_news = std::exchange(revision_, trust.revision) != trust.revision || renewed ||
                          (is_due_ && new_key_.empty());
    return has_news ? Duration::millis(100) : usual;
  }

  Status update(const Trust& trust, const std::optional<machine::Identity>& renewed) {
    const std::string& path = tls_.certificate_path;
    if (!tls_.key_path.empty() || tls_.authority_path != path) {
      return Error{ErrorCode::unsupported, "key, certificate and CA are in separate files"};
    }
    SYNOD_TRY_ASSIGN(const std::string before, read_content(path));
    std::string inputs = before + json::to_string(trust_to_json(trust));
    if (!renewed && inputs == unchanged_by_) {
      return {};
    }
    const auto after = updated_node_file(before, trust, renewed);
    if (!after) {
      return with_context(path, after.error());
    }
    if (*after != before) {
      SYNOD_TRY(replace_private_file(path, *after));
      lane_.log().info("tls", "{} {}", renewed ? "renewed" : "updated", path);
    } else {
      unchanged_by_ = std::move(inputs);
    }
    return {};
  }

  ports::Lane& lane_;
  const ports::Host& host_;
  const ports::Tls tls_;
  const std::string address_;
  http::Client client_;
  std::unique_ptr<agent::MasterSource> source_;
  std::optional<ports::HostPort> named_;   // by the source
  std::optional<ports::HostPort> master_;  // or by a redirect
  std::unique_ptr<http::Call> call_;
  ports::TimerId timer_;
  std::int64_t revision_ = 0;  // of the trust that the file has
  bool is_due_ = false;
  bool is_unnamed_ = false;
  std::vector<std::string> names_;
  Instant claim_at_;
  std::string presented_;  // the file at the last request
  Instant refused_until_;
  std::string new_key_;  // of the request under way
  std::string problem_;
  std::string unchanged_by_;  // the file and the trust that last needed no update
};

NodeUpkeep::NodeUpkeep(machine::Machine& machine, agent::Options* options,
                       const std::string& node_file)
    : machine_(machine) {
  options->also_serves = [others = options->also_serves, &host = machine.host(),
                          work_dir = options->work_dir, is_root = options->is_root](
                             ports::Lane& lane, http::Router& router) -> std::shared_ptr<void> {
    router.add("GET", "/synod/v1/node", {access::Right::see, access::Where::root},
               [&lane, &host, work_dir, is_root](const http::Request&, http::Responder responder) {
                 responder.respond(http::json_response(
                     200, json::to_string(machine_document(lane, host, work_dir, is_root))));
               });
    return others ? others(lane, router) : nullptr;
  };
  add_ingress_metrics(machine.disk(), options);
  if (!node_file.empty()) {
    add_moved_route(machine.processes(), node_file, options);
  }
  if (options->tls.enabled()) {
    lane_ = &machine.start_lane("agent-tls");
    machine.call(*lane_, [&] {
      if (!node_file.empty()) {
        role_ = std::make_unique<RoleFollower>(machine, *lane_, *options, node_file);
      }
      renewal_ = std::make_unique<Renewal>(*lane_, machine.network(), machine.host(), *options,
                                           role_.get());
    });
  }
}

NodeUpkeep::~NodeUpkeep() {
  if (lane_ != nullptr) {
    machine_.call(*lane_, [this] {
      renewal_.reset();
      role_.reset();
    });
  }
}

}  // namespace synod::cli
