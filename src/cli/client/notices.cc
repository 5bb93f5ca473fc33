#include "cli/client/notices.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "coordination/coordinator/config/tls_keys.h"
#include "platform/http/printable.h"
#include "server/calls/services_client.h"
#include "server/config/expiry.h"
#include "server/config/installed.h"
#include "server/config/typed.h"
#include "server/config/zoo_config_file.h"
#include "server/session/locate.h"

namespace synod::cli {
namespace {

std::vector<std::string> own_zoo_configs(ports::Disk& disk, const Target& target) {
  std::vector<std::string> paths;
  if (!target.file) {
    paths.push_back(installed_zoo_config(disk));
  } else {
    for (const ClusterProcess* process : target.file->of_role("coordinator")) {
      paths.push_back(target.directory + "/" + process->id + "/zoo.cfg");
    }
  }
  return paths;
}

// The caller's own certificates and CAs, and those of this machine's coordinators.
json::Value expiry_notices(Session& session, const Target& target) {
  std::vector<ports::Tls> used = {session.tls(),
                                  zkclient::parse_connect_string(target.zk).value_or({}).tls};
  ports::Disk& disk = session.machine().disk();
  for (const std::string& path : own_zoo_configs(disk, target)) {
    if (const auto config = read_zoo_config(disk, path); config) {
      used.push_back(coordinator::client_tls_of(*config));
      used.push_back(coordinator::peer_tls_of(*config).listen);
    }
  }
  std::map<std::string, ports::Password> files;
  for (const ports::Tls& tls : used) {
    files[tls.certificate_path] = tls.certificate_password;
    files[tls.authority_path] = tls.authority_password;
  }
  json::Value notices = json::Value::array();
  const WallTime now = session.lane().wall();
  for (const auto& [path, password] : files) {
    for (const auto& one :
         latest_of_each_key(machine::read_certificates(path, password).value_or({}))) {
      if (expires_soon(one, now)) {
        notices.push(json::Value::object({{"id", "certificate_expiry"},
                                          {"text", expiry_in_words(one, now)},
                                          {"step", renewal_step(one)}}));
      }
    }
  }
  return notices;
}

// Coordinators of this machine whose admin server can give a snapshot to nobody: the tree holds
// cluster state, which needs the super user, and there is none.
json::Value snapshot_notices(Session& session, const Target& target) {
  ports::Disk& disk = session.machine().disk();
  json::Value notices = json::Value::array();
  for (const std::string& path : own_zoo_configs(disk, target)) {
    const auto config = read_zoo_config(disk, path);
    if (config && config->admin_enabled && config->admin_port && config->admin_gives_snapshots &&
        config->super_digest.empty() && config->auth.x509_super.empty()) {
      notices.push(json::Value::object(
          {{"id", "admin_snapshot"},
           {"text", "the admin server's snapshot needs a super user, and " + path + " names none"},
           {"step",
            "set DigestAuthenticationProvider.superDigest there, or "
            "admin.snapshot.enabled=false"}}));
    }
  }
  return notices;
}

}  // namespace

json::Value gather_notices(Session& session, const Target& target, const ClusterView& view) {
  constexpr char notices_path[] = "/synod/v1/notices";
  constexpr std::uint16_t usual_master_port = 5050;
  json::Value all = json::Value::array();
  std::set<std::string> known;
  const auto add = [&](const Result<json::Value>& answer) {
    for (const json::Value& notice : answer ? (*answer)["notices"].items() : json::Value::Array()) {
      if (known.insert(json::to_string(notice)).second) {
        all.push(notice);
      }
    }
  };
  // As the caller named it, too: a socket or a tunnel may be the only way there.
  std::set<std::string> masters(target.masters.begin(), target.masters.end());
  for (const json::Value& master : view.json["masters"].items()) {
    masters.emplace(master["address"].as_string());
  }
  // One that does not stand for election is in no view. Joined machines have it at the usual port.
  for (const std::string& coordinator : target.coordinators) {
    if (const auto at = ports::parse_host_port(coordinator, 0); at && target.joined) {
      masters.insert(ports::to_string(ports::HostPort{at->host, usual_master_port}));
    }
  }
  for (const std::string& master : masters) {
    const Duration patience = Duration::millis(master == view.master_leader() ? 2000 : 300);
    add(session.get(master, notices_path, patience));
  }
  if (view.subscribed("synod-services")) {
    if (const auto scheduler = leading_services(session, target); scheduler) {
      add(session.get(*scheduler, notices_path, Duration::millis(300)));
      add(session.get(*scheduler, "/synod/v1/certificates", Duration::millis(300)));
    }
  }
  if (!view.json["masters"].items().empty()) {
    add(json::Value::object({{"notices", snapshot_notices(session, target)}}));
  }
  add(json::Value::object({{"notices", expiry_notices(session, target)}}));
  return all;
}

std::string notice_lines(const json::Value& notices) {
  std::string lines;
  for (const json::Value& notice : notices.items()) {
    lines +=
        fmt::format(" {:8} {}:  {}\n", notice["id"].as_string() == "backup" ? "backup" : "security",
                    http::printable(notice["text"].as_string()),
                    as_typed(std::string(notice["step"].as_string())));
  }
  return lines;
}

}  // namespace synod::cli
