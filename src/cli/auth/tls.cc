// `synod tls`: certificates for a cluster that has no CA of its own. The verbs that need only the
// CA's directory are here.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <iterator>
#include <string>
#include <vector>

#include "cli/auth/tls_cluster.h"
#include "platform/base/text/strings.h"
#include "server/calls/rights_client.h"
#include "server/config/certificates.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/expiry.h"
#include "server/config/flags.h"
#include "server/config/installed.h"

namespace synod::cli {
namespace {

constexpr int user_certificate_days = 90;

int refuse(const Error& error) {
  stdio::println(stderr, "synod tls: {}", error.message);
  return error.code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
}

// "zk1,10.0.0.1": one server's names and addresses, the first of which names its file.
std::vector<std::string> hosts_of(const std::string& word) {
  return text::to_strings(text::split(word, ','));
}

void print_what_to_do(const Certificates& certificates, const std::vector<std::string>& servers) {
  const std::string authority = certificates.path("authority.pem");
  const std::string own = certificates.path(servers.front() + ".pem");
  stdio::println(
      "\n"
      "zoo.cfg of {}; the other servers have their own files:\n\n"
      "  secureClientPort=2281\n"
      "  ssl.keyStore.location={}\n"
      "  ssl.trustStore.location={}\n"
      "  sslQuorum=true\n"
      "  ssl.quorum.keyStore.location={}\n"
      "  ssl.quorum.trustStore.location={}",
      servers.front(), own, authority, own, authority);
  std::string connect;
  for (const std::string& server : servers) {
    connect += (connect.empty() ? "" : ",") + server + ":2281";
  }
  stdio::println(
      "\n"
      "masters, agents and schedulers of {}, which then speak HTTPS to each other:\n\n"
      "  --zk 'zk://{}/mesos?tls={}' --tls {}\n\n"
      "your own commands:\n\n"
      "  --zk 'zk://{}/mesos?tls={}' --tls {}\n\n"
      "authority.key is the CA's private key: keep it off the servers.",
      servers.front(), connect, own, own, connect, certificates.path("client.pem"),
      certificates.path("client.pem"));
}

Status check_name(const std::string& name) {
  const bool fits =
      !name.empty() && name.front() != '.' && !name.contains('/') && name != "authority";
  return fits ? Status()
              : Status(Error{ErrorCode::invalid_argument,
                             "\"" + name + "\" is not a valid file name"});
}

void say(bool made, const std::string& path, const std::string& remark = "") {
  stdio::println("{}  {}{}", made ? "made" : "kept", path, remark);
}

Status add_client(Certificates& certificates, const std::string& name) {
  SYNOD_TRY_ASSIGN(const bool made, certificates.add(name, {}));
  say(made, certificates.path(name + ".pem"));
  SYNOD_TRY_ASSIGN(const bool for_browsers, certificates.add_for_browsers(name));
  say(for_browsers, certificates.path(name + ".p12"),
      "   (for browsers; " + browser_password_in_words(certificates.path(name + ".p12")) + ")");
  return {};
}

Status make_all(const TlsFlags& flags) {
  const bool servers = flags.words.front() == "init";
  Certificates certificates(flags.directory, static_cast<int>(flags.days));
  std::vector<std::string> names;
  for (auto word = std::next(flags.words.begin()); word != flags.words.end(); ++word) {
    names.push_back(servers ? hosts_of(*word).front() : *word);
    SYNOD_TRY(check_name(names.back()));
  }
  SYNOD_TRY(certificates.open(servers));
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (!servers) {
      SYNOD_TRY(add_client(certificates, names[i]));
      continue;
    }
    std::vector<std::string> hosts = hosts_of(flags.words[i + 1]);
    const std::vector<std::string> own = own_hosts();
    hosts.append_range(own);
    SYNOD_TRY_ASSIGN(const bool made, certificates.add(names[i], hosts));
    say(made, certificates.path(names[i] + ".pem"));
  }
  if (servers) {
    SYNOD_TRY(add_client(certificates, "client"));
    print_what_to_do(certificates, names);
  }
  return {};
}

WallTime wall_now() { return WallTime{std::int64_t{std::time(nullptr)} * 1000}; }

Status list_directory(const TlsFlags& flags) {
  const Certificates certificates(flags.directory, 0);
  SYNOD_TRY_ASSIGN(auto all, machine::read_certificates(certificates.path("authority.pem")));
  for (const std::string& name : certificates.names()) {
    SYNOD_TRY_ASSIGN(const auto inside,
                     machine::read_certificates(certificates.path(name + ".pem")));
    all.push_back(inside.front());
  }
  json::Value rows = json::Value::array();
  for (const machine::CertificateFacts& one : all) {
    rows.push(json::Value::object({{"name", one.name},
                                   {"kind", kind_of(one)},
                                   {"issuer", one.issuer},
                                   {"expires_at_ms", one.expires.millis},
                                   {"automatic", is_automatic(one)}}));
  }
  if (flags.target.output == "json") {
    print_json(json::Value::object({{"certificates", rows}}));
  } else {
    print_certificates(rows, wall_now());
  }
  return {};
}

// Within a year of its expiry the CA is extended too, and every file gets it.
Result<bool> extend_if_due(Certificates& certificates, int days) {
  const auto roots = machine::certificates_in(certificates.authority().certificate);
  if (roots.size() != 1 ||
      roots.front().expires.millis - wall_now().millis > std::min(days, 365) * day_millis) {
    return false;
  }
  constexpr int authority_days = 3650;
  SYNOD_TRY_ASSIGN(
      const machine::Identity extended,
      machine::extend_authority(certificates.authority(), std::max(days, authority_days)));
  SYNOD_TRY(certificates.replace_authority(extended));
  for (const std::string& name : certificates.names()) {
    SYNOD_TRY(certificates.update_authority_in(name));
  }
  stdio::println("extended  {}, with the same key: every file here has changed",
                 certificates.path("authority.pem"));
  return true;
}

Status renew_files(const TlsFlags& flags, bool has_days) {
  Certificates certificates(flags.directory, static_cast<int>(flags.days));
  SYNOD_TRY(certificates.open(false));
  std::vector<std::string> names(std::next(flags.words.begin()), flags.words.end());
  for (const std::string& name : names) {
    SYNOD_TRY(check_name(name));
    SYNOD_TRY_ASSIGN(const bool is_revoked, certificates.is_revoked(name));
    if (is_revoked && !flags.force) {
      return Error{ErrorCode::permission_denied,
                   name +
                       " is revoked. A new certificate would have all permissions of that name; to "
                       "issue one: synod tls renew " +
                       name + " --force"};
    }
  }
  for (const std::string& name :
       flags.words.size() == 1 ? certificates.names() : std::vector<std::string>()) {
    SYNOD_TRY_ASSIGN(const auto inside,
                     machine::read_certificates(certificates.path(name + ".pem")));
    if (!expires_soon(inside.front(), wall_now())) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const bool is_revoked, certificates.is_revoked(name));
    if (is_revoked) {
      stdio::println("skipped  {}: it is revoked", certificates.path(name + ".pem"));
    } else {
      names.push_back(name);
    }
  }
  SYNOD_TRY_ASSIGN(const bool extended, extend_if_due(certificates, static_cast<int>(flags.days)));
  Certificates of_users(flags.directory, user_certificate_days);
  SYNOD_TRY(of_users.open(false));
  for (const std::string& name : names) {
    SYNOD_TRY_ASSIGN(const auto inside,
                     machine::read_certificates(certificates.path(name + ".pem")));
    // client.pem belongs to `init`, and lasts as long as the servers' certificates.
    const bool is_of_user = !inside.empty() && inside.front().hosts.empty() && name != "client";
    SYNOD_TRY((is_of_user && !has_days ? of_users : certificates).renew(name));
    stdio::println("renewed  {}", certificates.path(name + ".pem"));
  }
  stdio::println("{}", names.empty() && !extended
                           ? "nothing expires within 30 days; name a certificate to renew it anyway"
                           : "Install the new files. Servers load them without a restart.");
  return {};
}

Status run_in_cluster(TlsFlags flags, bool has_days) {
  Session session;
  const std::string client = flags.directory + "/client.pem";
  const bool is_named = !flags.target.master.empty() || !flags.target.zk.empty();
  if (is_named && flags.target.tls.empty() && own_tls(session.machine().disk()).empty() &&
      std::filesystem::exists(client)) {
    flags.target.tls = client;
  }
  SYNOD_TRY_ASSIGN(const Target target, find_target(session, flags.target));
  // A master's socket needs no certificate.
  if (target.tls.empty() && !flags.target.master.starts_with('/')) {
    return Error{ErrorCode::invalid_argument, "this cluster does not use TLS, or --tls is missing"};
  }
  ClusterCertificates cluster(session, target, flags);
  const std::string& verb = flags.words.front();
  if (verb == "rotate") {
    return flags.finish ? cluster.finish_rotation() : cluster.begin_rotation();
  }
  if (verb == "renew") {
    SYNOD_TRY(cluster.fetch_revocations());
    return renew_files(flags, has_days);
  }
  if (verb == "client") {
    for (auto name = std::next(flags.words.begin()); name != flags.words.end(); ++name) {
      SYNOD_TRY(check_name(*name));
      SYNOD_TRY(cluster.issue_user(*name));
    }
    return {};
  }
  if (verb == "add-name" || verb == "remove-name") {
    return cluster.change_name(verb == "add-name" ? "add_name" : "remove_name", flags.words[1]);
  }
  if (verb == "revoke") {
    return cluster.revoke(flags.words[1]);
  }
  return verb == "auto" ? cluster.automate() : cluster.list();
}

// Without the CA's key, those of this machine's cluster or of the last login do.
bool do_masters_sign(const TlsFlags& flags) {
  if (std::filesystem::exists(flags.directory + "/authority.key")) {
    return false;
  }
  Session session;
  const auto target = find_target(session, flags.target);
  return target && !target->tls.empty();
}

void declare_tls_flags(Flags& flags, TlsFlags* tls) {
  flags.rest("VERB", &tls->words, "");
  flags.text("dir=DIR", &tls->directory,
             "directory of the CA and the certificates; an existing CA is reused");
  flags.number("days", &tls->days,
               "init, client, renew, rotate: validity of the certificates, in days; for users' "
               "certificates the default is 90");
  flags.duration("lifetime", &tls->lifetime,
                 "auto: validity of node certificates; 0 is as before, at first 30 days");
  flags.toggle("finish", &tls->finish,
               "rotate: the second step, after which the old CA is rejected");
  flags.toggle("force", &tls->force,
               "client, renew, revoke, rotate: replace a file, renew a revoked name, or risk "
               "locking a running server out");
  flags.text("master=ADDRESS", &tls->target.master,
             "all but init: a master (default, except for renew: this machine's "
             "cluster, or SYNOD_DIR)");
  flags.text("zk=URL", &tls->target.zk, "all but init: the coordinators");
  flags.text("tls=FILE", &tls->target.tls,
             "all but init: your certificate (default: SYNOD_TLS, then "
             "DIR/client.pem)");
  flags.text("output=text|json", &tls->target.output, "ls: the output format");
}

}  // namespace

int tls_main(const std::vector<std::string>& arguments) {
  TlsFlags tls;
  Flags flags("tls");
  declare_tls_flags(flags, &tls);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  constexpr std::int64_t days_max = 36500;
  if (tls.days < 1 || tls.days > days_max) {
    return refuse({ErrorCode::invalid_argument, fmt::format("--days: from 1 to {}", days_max)});
  }
  const std::string& verb = tls.words.front();
  const bool has_days = flags.given().contains("days");
  if (verb == "client" && !has_days) {
    tls.days = user_certificate_days;
  }
  const bool names_cluster = !tls.target.master.empty() || !tls.target.zk.empty();
  const bool is_offline =
      verb == "init" ||
      (!names_cluster && (verb == "renew" || (verb == "client" && !do_masters_sign(tls))));
  for (const auto& [flag, applies] :
       {std::pair{"days", is_offline || verb == "client" || verb == "renew" || verb == "rotate"},
        {"lifetime", verb == "auto"},
        {"finish", verb == "rotate"},
        {"force", verb == "renew" || verb == "revoke" || verb == "rotate" ||
                      (verb == "client" && !is_offline)},
        {"master", !is_offline},
        {"zk", !is_offline},
        {"tls", !is_offline},
        {"output", verb == "ls"}}) {
    if (!applies && flags.given().contains(flag)) {
      return refuse(
          {ErrorCode::invalid_argument, fmt::format("--{} does not apply to {}", flag, verb)});
    }
  }
  const bool has_authority = std::filesystem::exists(tls.directory + "/authority.pem");
  if (verb == "ls" && !names_cluster && has_authority) {
    const Status listed = list_directory(tls);
    return listed ? exit_success : refuse(listed.error());
  }
  // As in other commands, --dir may also be the directory of a cluster.
  if (!is_offline && verb != "client" && !has_authority && flags.given().contains("dir")) {
    tls.target.directory = tls.directory;
    tls.directory += "/tls";
  }
  if (is_offline) {
    const Status made = verb == "renew" ? renew_files(tls, has_days) : make_all(tls);
    return made ? exit_success : refuse(made.error());
  }
  const Status done = run_in_cluster(tls, has_days);
  return done ? exit_success : fail("tls", done.error());
}

}  // namespace synod::cli
