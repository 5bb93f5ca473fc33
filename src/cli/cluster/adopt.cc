#include "cli/cluster/adopt.h"

#include <fmt/format.h>

#include <algorithm>

#include "cli/apps/ensembles.h"
#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/coordinator/zookeeper/authentication.h"
#include "server/calls/ensemble.h"
#include "server/config/installed.h"
#include "server/config/secret_file.h"
#include "server/config/typed.h"
#include "server/processes/join_plan.h"
#include "server/session/word.h"

namespace synod::cli {
namespace {

// In the directory of `synod up`.
constexpr char local_super_file[] = "/coordinators.super";
// From its first reconfiguration on, the coordinators' addresses are in their log.
constexpr char reconfigured_file[] = "/reconfigured";

// The client addresses that the server lines do not tell.
Result<json::Value> unlisted_addresses(const Target& target, const coordinator::ZooConfig& config) {
  json::Value all = json::Value::array();
  for (const coordinator::ServerLine& server : config.servers) {
    if (server.client || server.secure_client) {
      continue;
    }
    const std::uint32_t number = coordinator::number_of(server.id);
    const ClusterProcess* process =
        target.file && !target.joined ? target.file->find(fmt::format("c{}", number)) : nullptr;
    if (process == nullptr) {
      return Error{
          ErrorCode::unsupported,
          fmt::format("the line of server.{} names no client port. Add it to each zoo.cfg; "
                      "for a cluster of `synod up`, pass its --dir",
                      number)};
    }
    all.push(json::Value::object({{"id", number}, {"address", process->address}}));
  }
  return all;
}

Status check_coordinators(Session& session, const Target& target,
                          const coordinator::ZooConfig& config) {
  if (config.servers.empty()) {
    return Error{ErrorCode::unsupported,
                 "the cluster's coordinator is standalone and accepts no members. Use `synod up "
                 "--coordinators 3` in a new directory, or `synod join --first ADDRESS`"};
  }
  if (!config.groups.empty()) {
    return Error{ErrorCode::unsupported, "coordinators with groups and weights cannot be adopted"};
  }
  const bool is_synod = std::ranges::any_of(target.coordinators, [&](const std::string& server) {
    const auto at = ports::parse_host_port(server, 0);
    return at && lines_of_mntr(ask_word(session, *at, "mntr", Duration::seconds(5)).value_or(""))
                     .contains("zk_synod_serving");
  });
  return is_synod ? Status()
                  : Error{ErrorCode::unsupported,
                          "no coordinator answers mntr as Synod's do. Replace Apache ZooKeeper "
                          "first, with `synod mirror`"};
}

// Empty if that is all of them.
json::Value agents_beside_masters(Session& session, const Target& target) {
  const json::Value view = ask_master(session, target, "/synod/v1/cluster").value_or({});
  const auto host = [](const json::Value& server) {
    const std::string_view address = server["address"].as_string();
    return address.substr(0, address.rfind(':'));
  };
  json::Value ids = json::Value::array();
  for (const json::Value& agent : view["agents"].items()) {
    if (std::ranges::contains(view["masters"].items(), host(agent), host)) {
      ids.push(agent["id"]);
    }
  }
  return ids.items().size() == view["agents"].items().size() ? json::Value::array() : ids;
}

// The scheduler gets a login that may only reconfigure. The super user's own password would stand
// in the cluster's state, and the first key of the secrets is derived from it.
Result<json::Value> prepare_adoption(Session& session, const Target& target,
                                     const std::string& auth) {
  if (target.zk.empty()) {
    return Error{ErrorCode::invalid_argument, "this needs the coordinators: pass --zk"};
  }
  if (ask_master(session, target, "/synod/v1/nodes").value_or({})["managed"].as_bool()) {
    return Error{ErrorCode::unsupported,
                 "this cluster replaces its control plane nodes by itself, and needs no adoption"};
  }
  SYNOD_TRY_ASSIGN(const std::string super, super_login(target, auth));
  Ensemble coordinators(session, target.zk, "digest:" + super);
  SYNOD_TRY(coordinators.connect());
  const std::string login = registry_login("reconfigure:" + super);
  const auto prepare = [&]() -> Result<json::Value> {
    SYNOD_TRY_ASSIGN(const std::string text, coordinators.read("/zookeeper/config"));
    SYNOD_TRY_ASSIGN(const coordinator::ZooConfig config, coordinator::parse_members(text));
    SYNOD_TRY(check_coordinators(session, target, config));
    SYNOD_TRY_ASSIGN(json::Value addresses, unlisted_addresses(target, config));
    SYNOD_TRY(coordinators.check_right());
    SYNOD_TRY(coordinators.check_reconfig_enabled());
    SYNOD_TRY(coordinators.allow_changes_by(coordinator::digest_identity(login)));
    return addresses;
  };
  auto addresses = prepare();
  coordinators.leave();
  SYNOD_TRY(addresses);
  if (target.file && !target.joined) {
    SYNOD_TRY(ports::write_file_atomically(session.machine().disk(),
                                           target.directory + reconfigured_file, ""));
  }
  return json::Value::object({{"login", login},
                              {"super_digest", coordinator::digest_identity(super)},
                              {"coordinators", *std::move(addresses)},
                              {"preferred_agents", agents_beside_masters(session, target)}});
}

}  // namespace

Result<std::string> super_login(const Target& target, const std::string& auth) {
  constexpr std::string_view scheme = "digest:";
  if (!auth.empty()) {
    return auth.starts_with(scheme) && auth.find(':', scheme.size()) != std::string::npos
               ? Result<std::string>(auth.substr(scheme.size()))
               : Error{ErrorCode::invalid_argument, "--auth is digest:super:PASSWORD"};
  }
  const std::string& own = target.directory;
  for (const std::string& path : own.empty()
                                     ? std::vector<std::string>{joined_super_path}
                                     : std::vector{own + "/super", own + local_super_file}) {
    if (std::string kept = read_secret(path); !kept.empty()) {
      return kept;
    }
  }
  return Error{ErrorCode::permission_denied,
               "this needs the coordinators' super user, whose password this machine does not "
               "keep, or only for root: pass --auth digest:super:PASSWORD. A cluster that an "
               "earlier release's `synod up` started gets one with `synod down` and `synod up`"};
}

std::set<std::uint32_t> cluster_members_in(ports::Disk& disk, const std::string& agent_work_dir) {
  constexpr std::size_t file_size_max = 1 << 16;
  const std::string members = agent_work_dir + "/members/";
  std::set<std::uint32_t> numbers;
  for (const std::string& key : disk.list(members).value_or({})) {
    const Bytes text =
        ports::read_file(disk, members + key + "/member.json", file_size_max).value_or("");
    const json::Value stored = json::parse(text).value_or({});
    const json::Value order = json::parse(stored["order"].as_string()).value_or({});
    if (order["holds_cluster"].as_bool() && !key.ends_with(".removed")) {
      numbers.insert(static_cast<std::uint32_t>(order["id"].as_int()));
    }
  }
  return numbers;
}

Status add_super_user(ports::Entropy& entropy, UpPlan* plan) {
  const auto count = [plan](const char* role) {
    return std::ranges::count(plan->processes, role, &PlannedProcess::role);
  };
  if (count("coordinator") < 2 || count("master") == 0) {
    return {};
  }
  const std::string path = plan->directory + local_super_file;
  std::string super = read_secret(path);
  if (super.empty()) {
    super = fmt::format("super:{:016x}{:016x}", entropy.next(), entropy.next());
    SYNOD_TRY(write_secret(path, super));
  }
  for (auto& [file, content] : plan->files) {
    if (file.ends_with("/zoo.cfg")) {
      content += "reconfigEnabled=true\nDigestAuthenticationProvider.superDigest=" +
                 coordinator::digest_identity(super) + "\n";
    }
  }
  return {};
}

Status keep_adopted_layout(ports::Disk& disk, const Result<ClusterFile>& earlier,
                           UpOptions* options) {
  if (!earlier) {
    return {};
  }
  const std::string& directory = options->directory;
  const auto agents = earlier->of_role("agent");
  const bool is_adopted = std::ranges::any_of(agents, [&](const ClusterProcess* agent) {
    return !cluster_members_in(disk, directory + "/" + agent->id).empty();
  });
  if ((is_adopted || disk.exists(directory + reconfigured_file).value_or(false)) &&
      options->base_port != base_port_of(*earlier)) {
    return Error{ErrorCode::invalid_argument,
                 "the cluster in " + short_path(directory) +
                     " was adopted, so its ports are fixed; leave out --base-port"};
  }
  if (!is_adopted) {
    return {};
  }
  if (options->agents != UpOptions().agents && options->agents != std::ssize(agents)) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("the {} agents in {} hold the cluster's state; keep their number. To "
                             "change it, start them, and first run `synod ensemble release NAME` "
                             "with the name that `synod status` shows",
                             agents.size(), short_path(directory))};
  }
  options->agents = std::ssize(agents);
  return {};
}

int ensemble_main(const std::vector<std::string>& arguments) {
  return run_ensemble_command(arguments, prepare_adoption);
}

}  // namespace synod::cli
