#include "cli/auth/tls_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <set>

#include "cli/client/waiting.h"
#include "platform/base/text/utc.h"
#include "platform/http/printable.h"
#include "server/calls/rights_client.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/session/cluster_view.h"

namespace synod::cli {
namespace {

// Nodes ask every two seconds, and in a large cluster less often.
constexpr Duration confirmation_patience = Duration::seconds(30);
constexpr Duration confirmation_patience_each = Duration::millis(60);

std::string host_in(std::string_view address) {
  return std::string(address.substr(0, address.rfind(':')));
}

bool is_running(const json::Value& agent) {
  const std::string_view state = agent["state"].as_string();
  return state == "active" || state == "draining" || state == "deactivated";
}

bool is_unreachable(const json::Value& agent) {
  return agent["state"].as_string() == "unreachable";
}

const json::Value& node_at(const json::Value& state, const json::Value& agent) {
  static const json::Value none;
  const auto& nodes = state["nodes"].items();
  const auto found = std::ranges::find_if(
      nodes, [&](const json::Value& node) { return node["address"] == agent["address"]; });
  return found == nodes.end() ? none : *found;
}

// A CA beside the current one, in a subdirectory; not_found if there is none.
Result<machine::Identity> read_authority(const std::string& directory) {
  SYNOD_TRY_ASSIGN(std::string certificate, read_content(directory + "/authority.pem"));
  SYNOD_TRY_ASSIGN(std::string key, read_content(directory + "/authority.key"));
  return machine::Identity{std::move(certificate), std::move(key)};
}

Status write_authority(const std::string& directory, const machine::Identity& authority) {
  SYNOD_TRY(write_secret(directory + "/authority.key", authority.key));
  return write_secret(directory + "/authority.pem", authority.certificate);
}

Status remove_directory(const std::string& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return error ? Error{ErrorCode::io, path + ": " + error.message()} : Status();
}

}  // namespace

void print_certificates(const json::Value& rows, WallTime now) {
  std::vector<std::vector<std::string>> lines = {
      {"NAME", "KIND", "EXPIRES", "LEFT", "RENEWAL", "AGENT"}};
  for (const json::Value& row : rows.items()) {
    const std::int64_t expires = row["expires_at_ms"].as_int();
    lines.push_back({http::printable(row["name"].as_string()), std::string(row["kind"].as_string()),
                     text::utc_seconds(WallTime{expires}),
                     expires <= now.millis ? "expired" : age_in_words(expires - now.millis),
                     row["automatic"].as_bool() ? "automatic" : "manual",
                     http::printable(row["address"].as_string())});
  }
  stdio::print("{}", table(lines));
}

Result<json::Value> ClusterCertificates::ask(const json::Value& change) {
  auto answer =
      ask_rights(session_, target_, change.is_null() ? "GET" : "POST", "/synod/v1/tls", change);
  if (!answer && answer.error().code == ErrorCode::not_found) {
    return Error{ErrorCode::unsupported, "the leading master does not use TLS"};
  }
  if (answer && change.is_null()) {
    if (const Status kept = remember_revocations(*answer); !kept) {
      stdio::println(stderr, "synod tls: warning: {}", kept.error().message);
    }
  }
  return answer;
}

// For `synod tls renew`, which works offline. The directory may be absent, or another cluster's.
Status ClusterCertificates::remember_revocations(const json::Value& state) const {
  const std::string authority = read_content(files_.path("authority.pem")).value_or("");
  const auto own = machine::read_certificates(target_.tls).value_or({});
  std::string chain;
  for (const machine::CertificateFacts& one : own) {
    chain += one.pem;
  }
  if (!machine::verify_chain(chain, authority)) {
    return {};
  }
  machine::Revocations revoked;
  for (const auto& [name, second] : state["revoked"].members()) {
    revoked[name] = second.as_int();
  }
  return files_.remember(revoked);
}

Status ClusterCertificates::fetch_revocations() {
  SYNOD_TRY_ASSIGN(const json::Value state, ask());
  return remember_revocations(state);
}

Status ClusterCertificates::list() {
  SYNOD_TRY_ASSIGN(const json::Value state, ask());
  if (flags_.target.output == "json") {
    print_json(state);
    return {};
  }
  json::Value rows = state["authorities"];
  for (const json::Value& node : state["nodes"].items()) {
    rows.push(node);
  }
  print_certificates(rows, session_.lane().wall());
  for (const json::Value& name : state["cluster_names"].items()) {
    stdio::println("cluster name: {}", http::printable(name.as_string()));
  }
  for (const auto& [name, second] : state["revoked"].members()) {
    stdio::println("revoked: {}, if issued by {}", http::printable(name),
                   text::utc_seconds(WallTime{second.as_int() * 1000}));
  }
  return {};
}

Status ClusterCertificates::await(const Confirmation& wanted) {
  Waiting waiting(session_);
  std::string missing;
  for (Duration patience = confirmation_patience; waiting.elapsed() < patience;) {
    SYNOD_TRY_ASSIGN(const json::Value state, ask());
    SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
    const auto& agents = view.json["agents"].items();
    patience = confirmation_patience +
               confirmation_patience_each * static_cast<std::int64_t>(agents.size());
    missing.clear();
    for (const json::Value& agent : agents) {
      const json::Value& node = node_at(state, agent);
      const bool has_it = node["revision"].as_int() >= wanted.revision &&
                          (!wanted.renewed || node["issuer"] == state["issuer"]) &&
                          !(wanted.named && node["renewal_due"].as_bool());
      const bool counts = is_running(agent) || (wanted.by_all && !is_unreachable(agent) &&
                                                agent["state"].as_string() != "gone");
      if (!has_it && counts && agent["address"].as_string() != wanted.except) {
        const std::string_view problem = node["problem"].as_string();
        missing += fmt::format("\n  {}: {}", agent["name"].as_string(),
                               problem.empty() ? "it is down" : problem);
      }
    }
    if (missing.empty()) {
      // Servers look at their file at most once a second.
      return session_.wait(Duration::seconds(1)) ? Status()
                                                 : Error{ErrorCode::closed, "interrupted"};
    }
    if (!waiting.goes_on()) {
      break;
    }
  }
  return Error{ErrorCode::timed_out,
               "the masters have the change, but these nodes have not confirmed it. Fix or remove "
               "them, and repeat the command:" +
                   missing};
}

Result<std::int64_t> ClusterCertificates::install_intermediate() {
  SYNOD_TRY_ASSIGN(const std::string unique, machine::make_password());
  SYNOD_TRY_ASSIGN(const machine::Identity made,
                   machine::make_intermediate(
                       files_.authority(), std::string(cluster_ca_prefix) + unique.substr(0, 8)));
  json::Value change = json::Value::object(
      {{"intermediate", made.certificate + files_.authority().certificate}, {"key", made.key}});
  if (flags_.lifetime != Duration()) {
    change.set("lifetime_s", flags_.lifetime.millis() / 1000);
  }
  SYNOD_TRY_ASSIGN(const json::Value answer, ask(change));
  return answer["revision"].as_int();
}

Status ClusterCertificates::automate() {
  SYNOD_TRY(files_.open(false));
  if (std::filesystem::exists(files_.path("former"))) {
    return Error{ErrorCode::busy, "the CA is being rotated: synod tls rotate --finish"};
  }
  SYNOD_TRY(ask());  // the key is sent to no master that cannot use it
  SYNOD_TRY_ASSIGN(const std::int64_t revision, install_intermediate());
  SYNOD_TRY(await({.revision = revision, .renewed = true}));
  SYNOD_TRY_ASSIGN(const json::Value state, ask());
  stdio::println(
      " node certificates are now valid for {}, and the masters renew them\n {} is not needed for "
      "that: keep it off the cluster's machines",
      age_in_words(state["lifetime_s"].as_int() * 1000), short_path(files_.path("authority.key")));
  return {};
}

Status ClusterCertificates::change_name(const char* change, const std::string& name) {
  SYNOD_TRY(ask());
  SYNOD_TRY_ASSIGN(const json::Value answer, ask(json::Value::object({{change, name}})));
  SYNOD_TRY(await({.revision = answer["revision"].as_int(), .named = true}));
  stdio::println(" all running control plane nodes have their new certificates");
  return {};
}

Status ClusterCertificates::issue_user(const std::string& name) {
  const std::string file = files_.path(name + ".pem");
  if (std::filesystem::exists(file) && !machine::is_client_only(read_content(file).value_or(""))) {
    return Error{ErrorCode::invalid_argument,
                 file + " is no user certificate: choose another name"};
  }
  if (std::filesystem::exists(file) && !flags_.force) {
    stdio::println("kept  {}   (--force replaces it)", file);
    return {};
  }
  SYNOD_TRY_ASSIGN(const machine::KeyPair pair, machine::make_key());
  const auto answer = ask_rights(session_, target_, "POST", "/synod/v1/tls/users",
                                 json::Value::object({{"name", name},
                                                      {"public_key", pair.public_key},
                                                      {"days", flags_.days},
                                                      {"force", flags_.force}}));
  if (!answer) {
    return answer.error().code != ErrorCode::not_found
               ? answer.error()
               : Error{ErrorCode::unsupported, "the leading master does not use TLS"};
  }
  const std::string issued((*answer)["certificates"].as_string());
  const auto chain = machine::certificates_in(issued);
  if (chain.size() < 2) {
    return Error{ErrorCode::malformed, "the master has sent no certificate"};
  }
  SYNOD_TRY_ASSIGN(const std::string password, machine::make_password());
  SYNOD_TRY_ASSIGN(const std::string bundle, machine::pkcs12_of({issued, pair.key}, chain[1].pem,
                                                                "Synod: " + name, password));
  const std::string p12 = files_.path(name + ".p12");
  SYNOD_TRY(write_secret(p12 + ".password", password));
  for (const auto& [path, content] : {std::pair{p12, bundle}, {file, pair.key + issued}}) {
    SYNOD_TRY(std::filesystem::exists(path) ? replace_private_file(path, content)
                                            : write_new_file(path, content));
  }
  stdio::println("made  {}\nmade  {}   (for browsers; {})", file, p12,
                 browser_password_in_words(p12));
  return {};
}

Status ClusterCertificates::revoke(const std::string& name) {
  SYNOD_TRY_ASSIGN(const json::Value state, ask());
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
  Confirmation wanted;
  for (const json::Value& agent : view.json["agents"].items()) {
    const std::string certified(node_at(state, agent)["name"].as_string());
    if (is_running(agent) && certified == name) {
      wanted.except = agent["address"].as_string();
    }
    const bool names_node =
        name == host_in(agent["address"].as_string()) || name == agent["hostname"].as_string();
    if (names_node && !certified.empty() && certified != name) {
      stdio::println(
          stderr,
          "synod tls: warning: the node {} stays in the cluster, because its certificate "
          "is named {}",
          name, certified);
    }
  }
  if (!wanted.except.empty() && !flags_.force) {
    return Error{ErrorCode::busy,
                 fmt::format("the node at {} runs with this certificate, and would be locked out. "
                             "Run `synod leave` there, or pass --force",
                             wanted.except)};
  }
  const auto own = machine::read_certificates(target_.tls).value_or({});
  if (!own.empty() && own.front().name == name) {
    return Error{ErrorCode::busy,
                 "this command itself uses that certificate: pass another one as --tls"};
  }
  SYNOD_TRY_ASSIGN(const json::Value answer, ask(json::Value::object({{"revoke", name}})));
  wanted.revision = answer["revision"].as_int();
  SYNOD_TRY(await(wanted));
  stdio::println(
      " all certificates named {} that exist now are revoked: running nodes close their "
      "connections "
      "and reject new ones, and the tokens that they created are revoked too",
      name);
  return check_agents_everywhere(
      "still accepts it. Copy the lines `Revoked:` from another node's file to its file");
}

// Agents replace the files. A server on a machine without one keeps its file as it is.
Status ClusterCertificates::check_agents_everywhere(std::string_view consequence) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
  std::set<std::string> hosts;
  for (const json::Value& agent : view.json["agents"].items()) {
    hosts.insert(
        {host_in(agent["address"].as_string()), std::string(agent["hostname"].as_string())});
  }
  for (const char* role : {"coordinators", "masters", "schedulers"}) {
    for (const json::Value& server : view.json[role].items()) {
      const std::string host = host_in(server["address"].as_string());
      if (!hosts.contains(host) && !flags_.force) {
        return Error{ErrorCode::busy,
                     fmt::format("{} runs a server but no agent, so it {}, and pass --force", host,
                                 consequence)};
      }
    }
  }
  return {};
}

Status ClusterCertificates::check_rotatable() {
  if (target_.file && !target_.joined &&
      std::filesystem::exists(target_.directory + "/tls/server.pem")) {
    return Error{ErrorCode::unsupported, "the CA of a cluster of `synod up` cannot be rotated"};
  }
  return check_agents_everywhere("would keep the old CA. Install its new file yourself");
}

// They get the new CA if they return before the old one is retired, and are locked out otherwise.
Status ClusterCertificates::check_unreachable(bool retires) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session_, target_));
  std::string names;
  for (const json::Value& agent : view.json["agents"].items()) {
    if (is_unreachable(agent)) {
      names += (names.empty() ? "" : ", ") + http::printable(agent["name"].as_string());
    }
  }
  if (names.empty()) {
    return {};
  }
  if (retires && !flags_.force) {
    return Error{ErrorCode::busy,
                 "these nodes are unreachable, and would be locked out: " + names +
                     ". Start them, remove them with `synod drain --gone`, or pass --force"};
  }
  stdio::println(stderr, " warning: unreachable, and not updated: {}. {}", names,
                 retires ? "Before each one returns, copy its new file to it"
                         : "Start or remove them before --finish");
  return {};
}

// Until it is done, next/ holds the new CA; from its middle on, former/ holds the old one.
Status ClusterCertificates::begin_rotation() {
  SYNOD_TRY(files_.open(false));
  SYNOD_TRY(check_rotatable());
  auto former = read_authority(files_.path("former"));
  auto next = read_authority(files_.path("next"));
  if (former && !next) {
    return Error{
        ErrorCode::busy,
        "the rotation has begun. Once all users have their new files: synod tls rotate --finish"};
  }
  if (!next) {
    const std::string name = "Synod authority " + text::utc_seconds(session_.lane().wall());
    SYNOD_TRY_ASSIGN(
        next, machine::make_authority({.name = name, .days = static_cast<int>(flags_.days)}));
    SYNOD_TRY(write_authority(files_.path("next"), *next));
  }
  SYNOD_TRY_ASSIGN(const json::Value answer,
                   ask(json::Value::object({{"trust", next->certificate}})));
  SYNOD_TRY(await({.revision = answer["revision"].as_int(), .by_all = true}));
  if (!former) {
    former = files_.authority();
    SYNOD_TRY(write_authority(files_.path("former"), *former));
  }
  SYNOD_TRY(files_.replace_authority({next->certificate + former->certificate, next->key}));
  SYNOD_TRY_ASSIGN(const json::Value state, ask());
  for (const std::string& name : files_.names()) {
    SYNOD_TRY_ASSIGN(const auto inside, machine::read_certificates(files_.path(name + ".pem")));
    const json::Value* revoked_at = state["revoked"].find(inside.front().name);
    if (revoked_at != nullptr && inside.front().issued.millis / 1000 <= revoked_at->as_int()) {
      stdio::println(
          " {} is revoked and gets no new certificate; to give it one: synod tls renew {} "
          "--force",
          name, name);
      continue;
    }
    SYNOD_TRY(files_.renew(name));
  }
  SYNOD_TRY(remove_directory(files_.path("next")));
  SYNOD_TRY(check_unreachable(false));
  stdio::println(
      " all reachable nodes trust both the old and the new CA, and {} has new files\n Give users "
      "and "
      "ingresses theirs, and the new authority.pem. Then: synod tls rotate --finish",
      short_path(files_.path("")));
  return {};
}

Status ClusterCertificates::finish_rotation() {
  SYNOD_TRY(files_.open(false));
  const auto former =
      machine::certificates_in(read_content(files_.path("former/authority.pem")).value_or(""));
  const auto current = machine::certificates_in(files_.authority().certificate);
  if (former.empty() || current.empty() || std::filesystem::exists(files_.path("next"))) {
    return Error{ErrorCode::invalid_argument, "the first step is not done: synod tls rotate"};
  }
  const auto own = machine::read_certificates(target_.tls).value_or({});
  if (!std::ranges::contains(own, current.front().key_id, &machine::CertificateFacts::key_id) ||
      (!own.front().is_authority && own.front().issuer == former.front().name)) {
    return Error{
        ErrorCode::busy,
        target_.tls + " is from before the rotation, and would stop working: use its new file"};
  }
  SYNOD_TRY(check_rotatable());
  SYNOD_TRY(check_unreachable(true));
  SYNOD_TRY_ASSIGN(const std::int64_t revision, install_intermediate());
  SYNOD_TRY(await({.revision = revision, .by_all = true, .renewed = true}));
  SYNOD_TRY(flags_.force ? Status() : check_unreachable(true));  // one may have been lost meanwhile
  SYNOD_TRY_ASSIGN(const json::Value answer,
                   ask(json::Value::object({{"retire", former.front().key_id}})));
  SYNOD_TRY(await({.revision = answer["revision"].as_int(), .by_all = true}));
  SYNOD_TRY(files_.replace_authority({current.front().pem, files_.authority().key}));
  for (const std::string& name : files_.names()) {
    SYNOD_TRY(files_.update_authority_in(name));
  }
  SYNOD_TRY(remove_directory(files_.path("former")));
  stdio::println(
      " all reachable nodes have certificates of the new CA, and reject those of the old one");
  return {};
}

}  // namespace synod::cli
