// `synod tls init HOST...` and `synod tls client NAME...`: certificates for a cluster that has no
// authority of its own.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <string>
#include <vector>

#include "cli/config/certificates.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr char default_tls_directory[] = "synod-tls";

struct TlsFlags {
  std::string directory = default_tls_directory;
  std::int64_t days = 3650;
  std::vector<std::string> words;  // what to do, then hosts or names
};

int refuse(const Error& error) {
  std::fprintf(stderr, "synod tls: %s\n", error.message.c_str());
  return error.code == ErrorCode::invalid_argument ? exit_usage : exit_failed;
}

// "zk1,10.0.0.1": one server's names and addresses, the first of which names its file.
std::vector<std::string> hosts_of(const std::string& word) {
  return text::to_strings(text::split(word, ','));
}

void print_what_to_do(const Certificates& certificates, const std::vector<std::string>& servers) {
  const std::string authority = certificates.path("authority.pem");
  const std::string own = certificates.path(servers.front() + ".pem");
  std::printf(
      "\n"
      "zoo.cfg of %s; the other servers have their own files:\n\n"
      "  secureClientPort=2281\n"
      "  ssl.keyStore.location=%s\n"
      "  ssl.trustStore.location=%s\n"
      "  sslQuorum=true\n"
      "  ssl.quorum.keyStore.location=%s\n"
      "  ssl.quorum.trustStore.location=%s\n",
      servers.front().c_str(), own.c_str(), authority.c_str(), own.c_str(), authority.c_str());
  std::string connect;
  for (const std::string& server : servers) {
    connect += (connect.empty() ? "" : ",") + server + ":2281";
  }
  std::printf(
      "\n"
      "masters, agents and schedulers of %s, which then speak HTTPS to each other:\n\n"
      "  --zk 'zk://%s/mesos?tls=%s' --tls %s\n\n"
      "your own commands:\n\n"
      "  --zk 'zk://%s/mesos?tls=%s' --tls %s\n\n"
      "authority.key is the CA's private key: keep it off the servers.\n",
      servers.front().c_str(), connect.c_str(), own.c_str(), own.c_str(), connect.c_str(),
      certificates.path("client.pem").c_str(), certificates.path("client.pem").c_str());
}

Status check_name(const std::string& name) {
  const bool fits = !name.empty() && name.front() != '.' && name.find('/') == std::string::npos &&
                    name != "authority";
  return fits ? Status()
              : Status(Error{ErrorCode::invalid_argument,
                             "\"" + name + "\" is not a valid file name"});
}

void say(bool made, const std::string& path, const std::string& remark = "") {
  std::printf("%s  %s%s\n", made ? "made" : "kept", path.c_str(), remark.c_str());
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
    hosts.insert(hosts.end(), own.begin(), own.end());
    SYNOD_TRY_ASSIGN(const bool made, certificates.add(names[i], hosts));
    say(made, certificates.path(names[i] + ".pem"));
  }
  if (servers) {
    SYNOD_TRY(add_client(certificates, "client"));
    print_what_to_do(certificates, names);
  }
  return {};
}

}  // namespace

int tls_main(const std::vector<std::string>& arguments) {
  TlsFlags tls;
  Flags flags("tls");
  flags.rest("VERB", &tls.words, "");
  flags.text("dir=DIR", &tls.directory,
             "directory of the CA and the certificates; an existing CA is reused");
  flags.number("days", &tls.days, "validity of the certificates, in days");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  constexpr std::int64_t days_max = 36500;
  if (tls.days < 1 || tls.days > days_max) {
    return refuse({ErrorCode::invalid_argument, fmt::format("--days: from 1 to {}", days_max)});
  }
  const Status made = make_all(tls);
  return made.ok() ? exit_success : refuse(made.error());
}

}  // namespace synod::cli
