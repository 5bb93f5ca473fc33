#include "server/processes/join_plan.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "coordination/coordinator/zookeeper/authentication.h"
#include "platform/ports/address.h"
#include "server/config/secrets_key.h"

namespace synod::cli {
namespace {

// Where every machine has its servers: those that users of the old systems expect.
struct UsualPorts {
  std::uint16_t client = 2181;
  std::uint16_t peer = 2888;
  std::uint16_t election = 3888;
  // Nothing listens on an election port. This one tells a reservation from a real observer.
  std::uint16_t reservation = 3889;
  std::uint16_t master = 5050;
  std::uint16_t agent = 5051;
  std::uint16_t services = 8080;
};
constexpr UsualPorts usual;

// All voters, and this machine's own coordinator.
std::string coordinators_of(const JoinWishes& wishes, const coordinator::ZooConfig& members) {
  std::vector<std::string> all;
  const auto add = [&all](const std::string& host) {
    if (std::string at = ports::to_string(ports::HostPort{host, usual.client});
        !std::ranges::contains(all, at)) {
      all.push_back(std::move(at));
    }
  };
  for (const coordinator::ServerLine& server : members.servers) {
    if (!server.observer) {
      add(server.peer.host);
    }
  }
  if (wishes.coordinator) {
    add(wishes.own_address);
  }
  return fmt::format("{}", fmt::join(all, ","));
}

const coordinator::ServerLine* own_line(const JoinWishes& wishes,
                                        const coordinator::ZooConfig& members) {
  for (const coordinator::ServerLine& server : members.servers) {
    if (server.peer == ports::HostPort{wishes.own_address, usual.peer}) {
      return &server;
    }
  }
  return nullptr;
}

std::string zoo_config_text(const JoinWishes& wishes, const coordinator::ZooConfig& members,
                            std::uint32_t number, const std::string& line) {
  std::string text = fmt::format(
      "# Written by `synod join`. Server lines only found an ensemble: afterwards its log knows "
      "who belongs to it.\ntickTime=1000\nminSessionTimeout=1200\ndataDir={}\nmyid={}\n"
      "standaloneEnabled=false\nreconfigEnabled=true\nsynod.rights={}.rights\n",
      wishes.data_dir, number, wishes.path);
  text += fmt::format("secureClientPort={}\nsslQuorum=true\n", usual.client);
  for (const char* whose : {"ssl.", "ssl.quorum."}) {
    text +=
        fmt::format("{0}keyStore.location={1}\n{0}trustStore.location={1}\n", whose, wishes.tls);
  }
  if (wishes.admits_tasks) {
    text += "enforce.auth.enabled=true\nenforce.auth.schemes=x509,workload\n";
  }
  if (!wishes.super_digest.empty()) {
    text += "DigestAuthenticationProvider.superDigest=" + wishes.super_digest + "\n";
  }
  std::string others = coordinator::config_node_text(members);
  others.erase(others.rfind("version="));
  return text + others + (members.find_server(NodeId(number)) == nullptr ? line + "\n" : "");
}

std::string settings_text(const JoinWishes& wishes, const std::string& zk) {
  std::string text = "# Written by `synod join`; synod.conf takes precedence.\n";
  for (const auto& [name, value] :
       {std::pair("SYNOD_IP", wishes.own_address), std::pair("SYNOD_ZK", zk),
        std::pair("SYNOD_TLS", wishes.tls), std::pair("MESOS_NODE_FILE", wishes.node_file),
        std::pair("MESOS_CONTAINER_OVERLAY", wishes.overlay),
        std::pair("MESOS_CONTAINER_SUBNET", wishes.subnet)}) {
    text += value.empty() ? "" : fmt::format("{}={}\n", name, value);
  }
  return text;
}

class ProcessPlanner {
 public:
  ProcessPlanner(const JoinWishes& wishes, const std::string& zk, const std::string& program)
      : wishes_(wishes), program_(program) {
    plan_.directory = wishes.directory;
    plan_.zk = zk;
    plan_.tls = wishes.tls;
  }

  UpPlan run() {
    const std::string ip = "--ip=" + wishes_.own_address;
    const std::string zk = "--zk=" + plan_.zk;
    if (wishes_.coordinator) {
      add("coordinator", "c1", usual.client, {"--config", wishes_.zoo_config});
      add("master", "m1", usual.master,
          {zk, ip, "--work_dir=" + plan_.directory + "/m1",
           "--secrets_key=" + secrets_key_in(plan_.directory)});
    }
    add("agent", "a1", usual.agent,
        {"--master=" + plan_.zk, ip, "--hostname=" + wishes_.own_address,
         "--work_dir=" + plan_.directory + "/a1"});
    for (const auto& [flag, value] : {std::pair("--node_file=", wishes_.node_file),
                                      std::pair("--container_overlay=", wishes_.overlay),
                                      std::pair("--container_subnet=", wishes_.subnet)}) {
      if (!value.empty()) {
        plan_.processes.back().command.push_back(flag + value);
      }
    }
    if (wishes_.coordinator) {
      add("services", "s1", usual.services, {zk, ip, "--work_dir=" + plan_.directory + "/s1"});
    }
    return std::move(plan_);
  }

 private:
  void add(const std::string& role, const std::string& id, std::uint16_t port,
           const std::vector<std::string>& arguments) {
    PlannedProcess process;
    process.role = role;
    process.id = id;
    process.address = ports::to_string(ports::HostPort{wishes_.own_address, port});
    process.log = plan_.directory + "/logs/" + id + ".log";
    process.work_directory = plan_.directory + "/" + id;
    process.command = {program_, role};
    process.command.append_range(arguments);
    plan_.processes.push_back(std::move(process));
  }

  const JoinWishes& wishes_;
  const std::string& program_;
  UpPlan plan_;
};

}  // namespace

constexpr std::string_view carried_login_mark = ".with-login.";

std::string super_for_login(const std::string& login, const std::string& secret) {
  return "super:" + secret + std::string(carried_login_mark) + login.substr(login.find(':') + 1);
}

std::string registry_login(const std::string& super) {
  if (const std::size_t at = super.find(carried_login_mark); at != std::string::npos) {
    return "synod:" + super.substr(at + carried_login_mark.size());
  }
  const std::string hashed = coordinator::digest_identity("registry:" + super);
  std::string password;
  for (const char c : hashed.substr(hashed.find(':') + 1)) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0) {
      password += c;  // no mark that means something in zk://...
    }
  }
  return "synod:" + password;
}

JoinPlan plan_join(JoinWishes wishes, coordinator::ZooConfig members, const std::string& program) {
  JoinPlan plan;
  const coordinator::ServerLine* own = own_line(wishes, members);
  if (own != nullptr && own->observer && own->election_port == usual.reservation) {
    wishes.server_id = own->id.value();
    members.servers.erase(members.servers.begin() + (own - members.servers.data()));
    own = nullptr;
  }
  const bool stays = !wishes.own_zoo_config.empty();
  if (stays) {
    wishes.zoo_config = wishes.own_zoo_config;
  }
  plan.coordinator = wishes.coordinator;
  plan.agent = ports::to_string(ports::HostPort{wishes.own_address, usual.agent});
  plan.zk = fmt::format("zk://{}{}?tls={}{}", coordinators_of(wishes, members), wishes.path,
                        wishes.tls, wishes.coordinator ? "&login=" + wishes.login_path : "");
  plan.settings = settings_text(wishes, plan.zk);
  if (wishes.coordinator) {
    plan.number = own != nullptr ? own->id.value() : wishes.server_id;
    const std::string host =
        !wishes.own_address.contains(':') ? wishes.own_address : "[" + wishes.own_address + "]";
    const std::string line = fmt::format("server.{}={}:{}:{}:participant;;{}:{}", plan.number, host,
                                         usual.peer, usual.election, host, usual.client);
    if (!stays) {
      plan.zoo_config = zoo_config_text(wishes, members, plan.number, line);
    }
    plan.settings += "SYNOD_ZOO_CFG=" + wishes.zoo_config + "\n";
  }
  plan.own = ProcessPlanner(wishes, plan.zk, program).run();
  if (!plan.zoo_config.empty()) {
    plan.own.files[wishes.zoo_config] = plan.zoo_config;
  }
  return plan;
}

}  // namespace synod::cli
