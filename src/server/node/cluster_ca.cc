#include "server/node/cluster_ca.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <memory>
#include <optional>

#include "coordination/election/election.h"
#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/master/model/extension.h"
#include "orchestration/rights/doors.h"
#include "orchestration/rights/keeper.h"
#include "platform/access/digest.h"
#include "platform/base/text/strings.h"
#include "platform/http/prometheus.h"
#include "platform/ports/entropy.h"
#include "server/config/expiry.h"
#include "server/node/ca_record.h"
#include "server/node/issuer.h"

namespace synod::cli {
namespace {

// Nodes ask less often in a large cluster: about 50 requests a second in all.
constexpr std::int64_t node_poll_ms_min = 2000;
constexpr std::int64_t node_poll_ms_each = 20;
constexpr Duration node_report_life = Duration::seconds(600);
constexpr Duration clock_evidence_life = Duration::seconds(10);
// A machine that is gone for good never learns of its removal.
constexpr std::int64_t removal_notice_s = 86'400;

using Reply = std::function<void(http::Response)>;

json::Value certificate_row(const machine::CertificateFacts& one) {
  return json::Value::object({{"name", one.name},
                              {"kind", kind_of(one)},
                              {"issuer", one.issuer},
                              {"expires_at_ms", one.expires.millis},
                              {"automatic", is_automatic(one)}});
}

class MastersCa final : public MachineCa {
 public:
  MastersCa(const master::ExtensionHost& host, ports::Network& network, zkclient::ConnectString zk,
            ports::Tls tls)
      : lane_(host.lane),
        network_(network),
        read_(host.read),
        look_(host.look),
        revoke_tokens_(host.revoke_tokens),
        zk_(std::move(zk)),
        tls_(std::move(tls)) {
    using access::Right;
    using access::Where;
    const auto on = [&](const char* method, const std::string& path, access::Need need, Work work) {
      // The other routes judge the peer, which a relay would hide.
      const auto& at_leader = path.empty() ? host.relayed_to_leader : host.on_leader;
      host.router.add(
          method, ca_route + path, need,
          at_leader([this, work](const http::Request& request, http::Responder responder) {
            with_record(work, request, std::move(responder));
          }));
    };
    on("GET", "", {Right::see, Where::root}, &MastersCa::list);
    on("POST", "", {Right::own, Where::root}, &MastersCa::change);
    on("POST", "/users", {Right::own, Where::root}, &MastersCa::serve_user);
    // These two are for the holder of a node certificate, about that certificate.
    on("POST", "/node", {Right::see, Where::open}, &MastersCa::serve_node);
    on("POST", "/leave", {Right::see, Where::open}, &MastersCa::leave);
    host.router.describe("POST", std::string(ca_route) + "/node", http::read_only);
    host.router.describe("POST", ca_route, [](const http::Request& request) {
      const json::Value body = json::parse(request.body).value_or({});
      return http::Action{.subject = std::string(body["revoke"].as_string()) +
                                     std::string(body["add_name"].as_string()) +
                                     std::string(body["remove_name"].as_string())};
    });
    host.router.describe("POST", std::string(ca_route) + "/users",
                         [](const http::Request& request) {
                           const json::Value body = json::parse(request.body).value_or({});
                           return http::Action{.subject = std::string(body["name"].as_string())};
                         });
  }

  std::vector<Warning> warnings() const override {
    std::vector<Warning> found;
    for (const machine::CertificateFacts& one : certificates()) {
      if (expires_soon(one, lane_.wall())) {
        found.push_back(
            {"certificate_expiry", expiry_in_words(one, lane_.wall()), renewal_step(one)});
      }
    }
    for (const auto& [address, node] : nodes_) {
      if (!node.problem.empty() && is_recent(node)) {
        found.push_back(
            {"certificate_renewal",
             "the node at " + address + " cannot update its certificate: " + node.problem,
             "give its agent one PEM file with key, certificate and CA that it can replace"});
      }
    }
    if (is_clock_suspect()) {
      found.push_back(
          {"certificate_clock",
           "by the leading master's clock, the certificates of most running nodes have expired",
           "check the clock of its machine"});
    }
    for (const auto& [name, removal] : removals_) {
      if (!removal.is_informed && lane_.wall().millis / 1000 - removal.second < removal_notice_s) {
        found.push_back({"node_removed",
                         "the node at " + address_in_common_name(name) +
                             " was removed while it was unreachable, and may still run its tasks",
                         "keep it off, or let it reach a master: then it stops them"});
      }
    }
    return found;
  }

  std::string metrics() const override {
    std::map<std::tuple<std::string, std::string, bool>, std::int64_t> earliest;
    for (const machine::CertificateFacts& one : certificates()) {
      auto& at = earliest.try_emplace({kind_of(one), one.name, is_automatic(one)}, INT64_MAX)
                     .first->second;
      at = std::min(at, one.expires.millis / 1000);
    }
    http::MetricsWriter out;
    auto family = out.gauge("synod_certificate_expiry_timestamp_seconds",
                            "When a certificate of a node or a CA expires.");
    for (const auto& [key, second] : earliest) {
      const auto& [kind, name, automatic] = key;
      family.add({{"kind", kind}, {"name", name}, {"renewal", automatic ? "automatic" : "manual"}},
                 second);
    }
    return out.take();
  }

  std::string root_key_id() const override {
    const std::string own = trusted();
    for (const machine::CertificateFacts& one : machine::certificates_in(own)) {
      if (one.is_root && machine::verify_chain(own, one.pem)) {
        return one.key_id;
      }
    }
    return "";
  }

  std::string trusted() const override {
    std::string pem;
    for (const auto& one :
         machine::read_certificates(tls_.authority_path, tls_.authority_password).value_or({})) {
      pem += one.pem;
    }
    return pem;
  }

  void read_record(const WithRecord& then) override {
    read_(ca_node, scope_.wrap([this, then](const Result<Bytes>& stored) {
      if (!stored && stored.error().code != ErrorCode::not_found) {
        return then(Error{ErrorCode::unreachable, stored.error().message});
      }
      const Result<CaRecord> record = stored ? decode_ca_record(*stored) : CaRecord();
      if (record) {
        has_intermediate_ = !record->intermediate.empty();
        removals_ = record->removals;
      }
      then(record);
    }));
  }

  void enroll(const std::string& address, const json::Value& request,
              const WithRecord& then) override {
    const auto former = proven_certificate(request, trusted(), machine::Expiry::checked);
    with_unused(address, strings_in(request["names"]),
                [=, this](const std::vector<std::string>& unused) {
                  const auto join = [=](CaRecord record, const CaContext&) {
                    if (former && !machine::is_revoked(record.trust.revoked, *former)) {
                      record.names.transfer(former->hosts, joined_address(*former), address);
                    }
                    record.names.claim(address, unused);
                    record.removals.erase(nodes::node_certificate_name(true, address));
                    record.removals.erase(nodes::node_certificate_name(false, address));
                    return record;
                  };
                  update(join, then);
                });
  }

  void note_informed(const std::string& name, const WithRecord& then) override {
    const auto note = [name](CaRecord record, const CaContext&) {
      record.removals[name].is_informed = true;
      return record;
    };
    update(note, then);
  }

  std::string revocable_name_at(const std::string& address) const override {
    const auto node = nodes_.find(address);
    if (node == nodes_.end() || !has_intermediate_) {
      return "";
    }
    const std::string& name = node->second.certificates.front().name;
    const bool is_shared = std::ranges::any_of(nodes_, [&](const auto& other) {
      return other.first != address && other.second.certificates.front().name == name;
    });
    return is_shared ? "" : name;
  }

  void revoke(const std::string& name, const std::function<void(Status)>& done) override {
    const auto remove = [name](const CaRecord& record, const CaContext& context) {
      return with_node_removed(record, name, context);
    };
    update(remove, [done](const Result<CaRecord>& record) {
      done(record ? Status() : Error{ErrorCode::refused, record.error().message});
    });
  }

 private:
  using Work = void (MastersCa::*)(const CaRecord&, const http::Request&, const Reply&);
  using Change = std::function<Result<CaRecord>(const CaRecord&, const CaContext&)>;

  struct NodeReport {
    std::vector<machine::CertificateFacts> certificates;  // its own first
    std::int64_t revision = 0;
    std::string problem;
    Instant at;
  };

  bool is_recent(const NodeReport& node) const { return lane_.now() - node.at < node_report_life; }

  // Joined nodes replace an expired certificate within seconds, if their clocks agree with ours.
  // Otherwise they would reject what we issue, including our own node's certificate.
  bool is_clock_suspect() const {
    int balance = 0;
    bool has_any = false;
    for (const auto& [address, node] : nodes_) {
      const machine::CertificateFacts& own = node.certificates.front();
      if (lane_.now() - node.at < clock_evidence_life && !joined_address(own).empty()) {
        balance += own.expires <= lane_.wall() ? 1 : -1;
        has_any = true;
      }
    }
    return has_any && balance >= 0;
  }

  std::vector<machine::CertificateFacts> own_certificates() const {
    return machine::read_certificates(tls_.certificate_path, tls_.certificate_password)
        .value_or({});
  }

  // False also for the record of a backup that was restored with another CA.
  bool is_active(const CaRecord& record) const {
    return !record.intermediate.empty() && machine::verify_chain(record.intermediate, trusted());
  }

  // A CA that was extended counts with its earlier date while any node still has that.
  std::vector<machine::CertificateFacts> certificates() const {
    std::map<std::string, machine::CertificateFacts> by_key;
    const auto add = [&by_key](const std::vector<machine::CertificateFacts>& all) {
      for (const machine::CertificateFacts& one : latest_of_each_key(all)) {
        machine::CertificateFacts& known = by_key.try_emplace(one.key_id, one).first->second;
        known.expires = std::min(known.expires, one.expires);
      }
    };
    add(own_certificates());
    for (const auto& [address, node] : nodes_) {
      if (is_recent(node)) {
        add(node.certificates);
      }
    }
    std::vector<machine::CertificateFacts> all;
    all.reserve(by_key.size());
    for (auto& [key, one] : by_key) {
      all.push_back(std::move(one));
    }
    return all;
  }

  void with_record(Work work, const http::Request& request, http::Responder responder) {
    const Reply to = [shared = std::make_shared<http::Responder>(std::move(responder))](
                         http::Response response) { shared->respond(std::move(response)); };
    read_record([this, work, request, to](const Result<CaRecord>& record) {
      record ? (this->*work)(*record, request, to)
             : to(http::error_response(503, record.error().message));
    });
  }

  void list(const CaRecord& record, const http::Request& /*request*/, const Reply& to) {
    json::Value nodes = json::Value::array();
    for (const auto& [address, node] : nodes_) {
      if (is_recent(node)) {
        const machine::CertificateFacts& own = node.certificates.front();
        nodes.push(certificate_row(own)
                       .set("hosts", json::Value::Array(own.hosts.begin(), own.hosts.end()))
                       .set("renewal_due", is_renewal_due(record, own, lane_.wall()))
                       .set("address", address)
                       .set("revision", node.revision)
                       .set("problem", node.problem));
      }
    }
    json::Value authorities = json::Value::array();
    for (const machine::CertificateFacts& one : certificates()) {
      if (one.is_authority) {
        authorities.push(certificate_row(one));
      }
    }
    const json::Value::Array names(record.names.cluster.begin(), record.names.cluster.end());
    const auto issuer = machine::certificates_in(record.intermediate);
    to(http::json_response(200, json::to_string(json::Value::object(
                                    {{"automatic", is_active(record)},
                                     {"revision", record.trust.revision},
                                     {"lifetime_s", record.lifetime_s},
                                     {"issuer", issuer.empty() ? "" : issuer.front().name},
                                     {"cluster_names", names},
                                     {"authorities", std::move(authorities)},
                                     {"nodes", std::move(nodes)},
                                     {"revoked", trust_to_json(record.trust)["revoked"]}}))));
  }

  void change(const CaRecord& /*record*/, const http::Request& request, const Reply& to) {
    const json::Value wanted = json::parse(request.body).value_or({});
    const auto own = own_certificates();
    if (wanted.find("add_name") != nullptr &&
        (own.empty() || joined_address(own.front()).empty())) {
      return to(http::error_response(409,
                                     "this needs a cluster of `synod join`: other "
                                     "certificates keep the names that they were created with"));
    }
    store(wanted, to);
  }

  void serve_user(const CaRecord& record, const http::Request& request, const Reply& to) {
    const json::Value asked = json::parse(request.body).value_or({});
    const std::string name(asked["name"].as_string());
    if (!is_active(record)) {
      return to(http::error_response(
          409, "the masters have no CA: pass the CA's directory as --dir, without --master"));
    }
    if (std::ranges::any_of(certificates(), [&](const auto& one) { return one.name == name; })) {
      return to(http::error_response(400, name + " is the name of a node or CA"));
    }
    if (record.trust.revoked.contains(name) && !asked["force"].as_bool()) {
      return to(
          http::error_response(409, name + " is revoked. A new certificate would have all "
                                           "permissions of that name; to issue one, pass --force"));
    }
    const auto issued = Issuer{record, zk_.digest, lane_.wall()}.for_user(
        name, std::string(asked["public_key"].as_string()), asked["days"].as_int());
    to(issued ? http::json_response(
                    200, json::to_string(json::Value::object({{"certificates", *issued}})))
              : ca_refusal(issued.error()));
  }

  // Without the names that other nodes go by: those of an earlier release have claimed none.
  void with_unused(const std::string& address, const std::vector<std::string>& names,
                   const std::function<void(const std::vector<std::string>&)>& then) {
    look_(scope_.wrap([=, this](const std::shared_ptr<const master::Picture>& picture) {
      std::set<std::string> used;
      const auto note = [&](const std::string& owner, const std::string& name) {
        if (owner != address) {
          used.insert(text::to_lower(name));
        }
      };
      for (const auto& agent : picture->view->agents) {
        note(agent->info->ip, agent->info->hostname);
      }
      for (const auto& agent : picture->view->unreachable) {
        note(agent.ip, agent.name);
      }
      for (const machine::CertificateFacts& one : certificates()) {
        for (const std::string& host : one.hosts) {
          note(joined_address(one), host);
        }
      }
      std::vector<std::string> unused = names;
      std::erase_if(unused,
                    [&](const std::string& name) { return used.contains(text::to_lower(name)); });
      then(unused);
    }));
  }

  void leave(const CaRecord& /*record*/, const http::Request& request, const Reply& to) {
    const std::string name = rights::name_in_subject(request.peer.certificate_subject);
    const json::Value body = json::parse(request.body).value_or({});
    if (!request.peer.has_node_certificate) {
      to(http::error_response(403, "This needs a node certificate"));
      return;
    }
    std::erase_if(nodes_, [&](const auto& node) {
      return node.first == body["address"].as_string() &&
             node.second.certificates.front().name == name;
    });
    const auto own = own_certificates();
    const bool is_shared =
        (!own.empty() && own.front().name == name) ||
        std::ranges::any_of(nodes_, [&](const auto& node) {
          return is_recent(node.second) && node.second.certificates.front().name == name;
        });
    if (is_shared) {
      to(http::error_response(409, "another node has a certificate of the same name"));
    } else {
      store(json::Value::object({{"revoke", name}}), to);
    }
  }

  void store(const json::Value& wanted, const Reply& to) {
    const auto apply = [wanted](const CaRecord& record, const CaContext& context) {
      return changed_ca_record(record, wanted, context);
    };
    update(apply, [to](const Result<CaRecord>& record) {
      to(record ? http::json_response(200, json::to_string(json::Value::object(
                                               {{"revision", record->trust.revision}})))
                : ca_refusal(record.error()));
    });
  }

  // Reads and writes in a session of its own. Of two at once one fails, and its caller retries.
  void update(const Change& change, const WithRecord& then) {
    if (zk_.digest.empty()) {
      return then(Error{ErrorCode::busy,
                        "the cluster state has no password, so it cannot hold the key of a CA"});
    }
    if (client_ == nullptr || client_->state() == zkclient::State::expired) {
      zkclient::ClientOptions options;
      options.connect = zk_;
      options.connect.path.clear();
      client_ =
          std::make_unique<zkclient::Client>(lane_, network_, options, [](zkclient::State) {});
    }
    client_->get_data(
        record_path(), nullptr,
        scope_.wrap([this, change, then](const zkclient::Answer<zkclient::Data>& stored) {
          if (stored || stored.error().code == zkwire::Code::no_node) {
            write(stored ? &*stored : nullptr, change, then);
          } else {
            then(Error{ErrorCode::unreachable, zkclient::to_string(stored.error())});
          }
        }));
  }

  void write(const zkclient::Data* stored, const Change& change, const WithRecord& then) {
    CaContext context{zk_.digest, trusted(), {}, lane_.wall()};
    const std::array<std::uint64_t, 2> words{lane_.entropy().next(), lane_.entropy().next()};
    std::memcpy(context.nonce.data(), words.data(), context.nonce.size());
    const Result<CaRecord> before = stored == nullptr ? CaRecord() : decode_ca_record(stored->data);
    const Result<CaRecord> record = before ? change(*before, context) : before;
    if (!record) {
      return then(record);
    }
    const auto version = stored == nullptr ? std::nullopt : std::optional(stored->stat.version);
    // A change revokes at most one name.
    const auto revoked = std::ranges::mismatch(record->trust.revoked, before->trust.revoked).in1;
    if (revoked == record->trust.revoked.end()) {
      return commit(*record, version, then);
    }
    // Tokens first: after an interruption no certificate counts as revoked while its tokens work.
    revoke_tokens_(revoked->first, revoked->second,
                   scope_.wrap([this, record = *record, version, then](const Status& ended) {
                     if (ended) {
                       commit(record, version, then);
                     } else {
                       then(Error{ErrorCode::unreachable, ended.error().message});
                     }
                   }));
  }

  // `version`: of the stored record that this one replaces.
  void commit(const CaRecord& record, std::optional<std::int32_t> version, const WithRecord& then) {
    const auto done = [this, then, record](const auto& answer) {
      if (!answer) {
        return then(Error{ErrorCode::unreachable, zkclient::to_string(answer.error())});
      }
      std::erase_if(nodes_, [&](const auto& node) {
        return machine::is_revoked(record.trust.revoked, node.second.certificates.front());
      });
      removals_ = record.removals;
      then(record);
    };
    if (version) {
      client_->set_data(record_path(), encode_ca_record(record), *version, scope_.wrap(done));
      return;
    }
    const zkwire::AclList acl = election::private_acl_for(zk_);
    client_->create_path(
        zk_.path + rights::records_path, [](const zkclient::Answer<void>&) {}, acl);
    client_->create(record_path(), encode_ca_record(record), zkclient::CreateMode::persistent,
                    scope_.wrap(done), acl);
  }

  std::string record_path() const { return zk_.path + rights::records_path + "/" + ca_node; }

  // The connection proves only a name, and may be older than a revocation.
  Result<std::string> renew(const CaRecord& record, const json::Value& asked) {
    SYNOD_TRY_ASSIGN(const auto own,
                     proven_certificate(asked, trusted(), machine::Expiry::checked));
    const Issuer issuer{record, zk_.digest, lane_.wall()};
    SYNOD_TRY_ASSIGN(std::string renewed,
                     issuer.renew(own, std::string(asked["public_key"].as_string())));
    lane_.log().info("tls", "renewed the certificate of {}", own.name);
    return renewed;
  }

  // Only such a node may claim names without a join token.
  static bool is_unnamed(const CaRecord& record, const machine::CertificateFacts& own) {
    const std::string address = joined_address(own);
    return !address.empty() && record.names.of_node(address).empty();
  }

  void name_node(const CaRecord& known, const machine::CertificateFacts& own,
                 const std::vector<std::string>& names, const WithRecord& then) {
    const std::string address = joined_address(own);
    if (names.empty() || !is_unnamed(known, own) ||
        !CertifiedNames(known.names).claim(address, names)) {
      return then(known);
    }
    with_unused(address, names, [=, this](const std::vector<std::string>& unused) {
      const auto claim = [=](CaRecord record, const CaContext&) {
        if (is_unnamed(record, own) && !machine::is_revoked(record.trust.revoked, own)) {
          record.names.claim(address, unused);
        }
        return record;
      };
      unused.empty() ? then(known) : update(claim, then);
    });
  }

  void serve_node(const CaRecord& record, const http::Request& request, const Reply& to) {
    const json::Value asked = json::parse(request.body).value_or({});
    NodeReport node{machine::certificates_in(std::string(asked["certificates"].as_string())),
                    asked["revision"].as_int(), std::string(asked["problem"].as_string()),
                    lane_.now()};
    if (!request.peer.has_node_certificate || node.certificates.empty() ||
        node.certificates.front().name !=
            rights::name_in_subject(request.peer.certificate_subject) ||
        machine::is_revoked(record.trust.revoked, node.certificates.front())) {
      to(http::error_response(403, "This needs the node's own, unrevoked certificate"));
      return;
    }
    const machine::CertificateFacts own = node.certificates.front();
    std::erase_if(nodes_, [this](const auto& one) { return !is_recent(one.second); });
    const std::string address(asked["address"].as_string());
    // No node confirms in the place of another one that has reported lately.
    const auto earlier = nodes_.find(address);
    if (earlier == nodes_.end() || earlier->second.certificates.front().name == own.name ||
        machine::is_revoked(record.trust.revoked, earlier->second.certificates.front())) {
      nodes_[address] = std::move(node);
    }
    name_node(record, own, strings_in(asked["names"]), [=, this](const Result<CaRecord>& named) {
      named ? answer_node(*named, own, asked, to) : to(ca_refusal(named.error()));
    });
  }

  void answer_node(const CaRecord& record, const machine::CertificateFacts& own,
                   const json::Value& asked, const Reply& to) {
    json::Value answer = json::Value::object(
        {{"next_ms", std::max(node_poll_ms_min,
                              node_poll_ms_each * static_cast<std::int64_t>(nodes_.size()))}});
    if (is_active(record)) {
      const bool is_due = is_renewal_due(record, own, lane_.wall()) && !is_clock_suspect();
      answer.set("trust", trust_to_json(record.trust)).set("renew", is_due);
      answer.set("unnamed", is_unnamed(record, own));
      if (is_due && asked.find("public_key") != nullptr) {
        const auto renewed = renew(record, asked);
        if (!renewed) {
          to(ca_refusal(renewed.error()));
          return;
        }
        answer.set("certificate", *renewed);
      }
    }
    to(http::json_response(200, json::to_string(answer)));
  }

  ports::Lane& lane_;
  ports::Network& network_;
  const decltype(master::ExtensionHost::read) read_;
  const decltype(master::ExtensionHost::look) look_;
  const decltype(master::ExtensionHost::revoke_tokens) revoke_tokens_;
  const zkclient::ConnectString zk_;
  const ports::Tls tls_;
  std::map<std::string, NodeReport> nodes_;  // by the address of the agent
  bool has_intermediate_ = false;
  std::map<std::string, Removal> removals_;  // as last read
  std::unique_ptr<zkclient::Client> client_;
  ports::Scope scope_;
};

}  // namespace

http::Response ca_refusal(const Error& error) {
  switch (error.code) {
    case ErrorCode::invalid_argument: return http::error_response(400, error.message);
    case ErrorCode::permission_denied: return http::error_response(403, error.message);
    case ErrorCode::busy: return http::error_response(409, error.message);
    case ErrorCode::unreachable: return http::error_response(503, error.message);
    default: return http::error_response(500, error.message);
  }
}

std::shared_ptr<MachineCa> make_cluster_ca(const master::ExtensionHost& host,
                                           ports::Network& network, zkclient::ConnectString zk,
                                           ports::Tls tls) {
  return std::make_shared<MastersCa>(host, network, std::move(zk), std::move(tls));
}

}  // namespace synod::cli
