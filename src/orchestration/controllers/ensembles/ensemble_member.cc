#include "orchestration/controllers/ensembles/ensemble_member.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "orchestration/controllers/ensembles/ensemble_json.h"
#include "orchestration/mesos/check_address.h"
#include "orchestration/services/core/names.h"
#include "platform/ports/address.h"

namespace synod::services {
namespace {

std::string quoted_for_pattern(const std::string& text) {
  std::string quoted;
  for (const char c : text) {
    const bool is_special = std::string_view(R"(\.^$|?*+()[]{})").contains(c);
    quoted += is_special ? std::string{'\\', c} : std::string{c};
  }
  return quoted;
}

// A draining member is about to go, so its zone and machine are free; its agent never is.
void keep_apart(const ensembles::Ensemble& ensemble, const char* field,
                std::string ensembles::Site::*trait, core::App* app) {
  std::string taken;
  for (const ensembles::Member& other : ensemble.members) {
    if (!(other.site.*trait).empty() && (!other.draining || trait == &ensembles::Site::agent_id)) {
      taken += (taken.empty() ? "" : "|") + quoted_for_pattern(other.site.*trait);
    }
  }
  if (!taken.empty()) {
    app->constraints.push_back({field, core::Constraint::Operator::unlike, taken});
  }
}

// Curator replaces the address that it was given by those of the server lines, and in a container
// the machine's loopback addresses lead nowhere.
bool lists_client_port(const ensembles::Site& site) {
  return !ports::is_loopback({site.address, 0});
}

// The port for elections is not used, but the line must have one.
std::string line_of_member(const ensembles::Member& member, bool votes) {
  const ensembles::Site& site = member.site;
  return fmt::format("server.{}={}:{}:{}{}", member.id,
                     ports::to_string(ports::HostPort{site.address, site.peer_port}),
                     site.http_port, votes ? "participant" : "observer",
                     lists_client_port(site)
                         ? ";" + ports::to_string(ports::HostPort{site.address, site.client_port})
                         : "");
}

}  // namespace

std::string app_of_member(const std::string& ensemble, ensembles::MemberId id) {
  return ensemble + "/member-" + std::to_string(id);
}

core::App reservation_of(const ensembles::Ensemble& ensemble, const ensembles::Member& member,
                         Spread spread) {
  using Json = json::Value;
  const ensembles::Site& site = member.site;
  Json ports = Json::array();
  for (const auto& [name, number] : {std::pair("client", site.client_port),
                                     {"peer", site.peer_port},
                                     {"metrics", site.http_port}}) {
    ports.push(Json::object({{"name", name}, {"port", std::int64_t{number}}}));
  }
  const Json check = Json::object({{"path", "/ready"},
                                   {"portIndex", 2},
                                   {"intervalSeconds", 1},
                                   {"timeoutSeconds", 2},
                                   {"gracePeriodSeconds", 0},
                                   {"maxConsecutiveFailures", 0}});
  // So that `synod logs` shows the member's log. Its user is the member's.
  const std::string command = fmt::format(
      R"(tail -n 200 -F "${{MESOS_SANDBOX%/slaves/*}}/members/{}/coordinator.log" 2>/dev/null; )"
      "exec sleep 2147483647",
      key_of_member(ensemble, member.id));
  Json json = ensemble_spec_to_json(ensemble.spec);
  json.set("ensemble", {})
      .set("id", "/" + app_of_member(ensemble.name, member.id))
      .set("cmd", command)
      .set("labels", Json::object({{core::ensemble_label, ensemble.name},
                                   {mesos::check_agent_address_label, "true"},
                                   {"discovery", "off"}}))
      .set("portDefinitions", std::move(ports))
      .set("requirePorts", member.is_placed())
      .set("healthChecks", Json::array().push(check))
      .set("restartPolicy", "never");
  Faults ignored;  // the spec was accepted once
  core::App app = restored_from(new_app(), json, &ignored);
  if (member.is_placed()) {
    app.constraints = {{"@agent", core::Constraint::Operator::is, site.agent_id}};
    return app;
  }
  keep_apart(ensemble, "@agent", &ensembles::Site::agent_id, &app);
  if (spread != Spread::agent) {
    keep_apart(ensemble, "hostname", &ensembles::Site::hostname, &app);
  }
  if (spread == Spread::zone) {
    keep_apart(ensemble, "@zone", &ensembles::Site::zone, &app);
  }
  return app;
}

std::string key_of_member(const ensembles::Ensemble& ensemble, ensembles::MemberId id) {
  std::string name = ensemble.name;
  std::ranges::replace_if(
      name, [](char c) { return c == '/' || c == '.'; }, '_');
  return fmt::format("{}-{}-{}", name, ensemble.created_ms, id);
}

std::string server_lines(const ensembles::Ensemble& ensemble,
                         const std::set<ensembles::MemberId>& voters) {
  std::vector<std::string> lines;
  for (const ensembles::Member& member : ensemble.members) {
    if (voters.contains(member.id)) {
      lines.push_back(line_of_member(member, true));
    }
  }
  return fmt::format("{}", fmt::join(lines, ","));
}

mesos::MemberOrder order_for(const ensembles::Ensemble& ensemble, const ensembles::Member& member,
                             const std::string& super_digest) {
  mesos::MemberOrder order;
  order.key = key_of_member(ensemble, member.id);
  order.id = member.id;
  order.peer_pem = ensemble.peer_pem;
  order.founds = !ensemble.founded;
  order.restart = member.restart;
  order.settings = {"tickTime=500",
                    "initLimit=20",
                    "syncLimit=10",
                    "maxSessionTimeout=120000",
                    "maxClientCnxns=0",  // through a virtual IP all come from a few addresses
                    "standaloneEnabled=false",
                    "reconfigEnabled=true",
                    "4lw.commands.whitelist=ruok,srvr,stat,mntr,isro,conf,envi",
                    "admin.enableServer=false",  // or the metrics port would serve /commands
                    "metricsProvider.httpHost=" + member.site.address,
                    fmt::format("metricsProvider.httpPort={}", member.site.http_port)};
  if (!lists_client_port(member.site)) {
    order.settings.push_back("clientPortAddress=" + member.site.address);
    order.settings.push_back(fmt::format("clientPort={}", member.site.client_port));
  }
  // A member holds its state twice while it loads a snapshot from another.
  const std::int64_t state_limit_kib = ensemble.spec.mem_milli * 1024 / 1000 / 2;
  order.cpus_milli = ensemble.spec.cpus_milli;
  // Beyond the state there are buffers for sessions and peers, which no setting bounds.
  order.mem_max_milli = 3 * ensemble.spec.mem_milli;
  order.settings.insert(order.settings.end(),
                        {"sslQuorum=true",
                         "ssl.quorum.hostnameVerification=false",  // its CA signs for nobody else
                         fmt::format("synod.stateLimit={}K", state_limit_kib),
                         "DigestAuthenticationProvider.superDigest=" + super_digest});
  for (const ensembles::Member& one : ensemble.members) {
    if (one.is_placed() && one.id != member.id) {
      order.settings.push_back(line_of_member(one, true));
      order.has_peers = true;
    }
  }
  // The log says who votes. The file only says who may found an ensemble, and an observer may not.
  order.settings.push_back(line_of_member(member, order.founds || !order.has_peers));
  return order;
}

}  // namespace synod::services
