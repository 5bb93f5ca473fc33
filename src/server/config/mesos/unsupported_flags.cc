#include "server/config/mesos/unsupported_flags.h"

#include <fmt/format.h>

#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

struct UnsupportedFlag {
  MesosServer server;
  std::string_view name;
  std::string_view neutral;  // the value that asks for nothing
  std::string_view why;
};

constexpr std::string_view no_modules = "modules cannot be loaded";
constexpr std::string_view only_drf = "the allocator always uses dominant resource fairness";
constexpr std::string_view no_removal_limit = "every silent agent is marked unreachable";
constexpr std::string_view no_cni = "CNI plugins are not run, so their policies would not apply";

constexpr UnsupportedFlag unsupported_flags[] = {
    {MesosServer::master, "authorizers", "local", "modules cannot be loaded; use --acls"},
    {MesosServer::master, "whitelist", "*",
     "every registered agent gets tasks; use --authenticate_agents or `synod drain`"},
    {MesosServer::master, "require_agent_domain", "false", "agents without a domain are accepted"},
    {MesosServer::master, "recovery_agent_removal_limit", "100%", no_removal_limit},
    {MesosServer::master, "agent_removal_rate_limit", "", no_removal_limit},
    {MesosServer::master, "allocator", "HierarchicalDRF", no_modules},
    {MesosServer::master, "role_sorter", "drf", only_drf},
    {MesosServer::master, "user_sorter", "drf", only_drf},
    {MesosServer::master, "framework_sorter", "drf", only_drf},
    {MesosServer::agent, "hooks", "", no_modules},
    {MesosServer::agent, "modules_dir", "", no_modules},
    {MesosServer::agent, "network_cni_config_dir", "", no_cni},
    {MesosServer::agent, "network_cni_plugins_dir", "", no_cni},
    {MesosServer::agent, "recover", "reconnect", "an agent always keeps its running tasks"},
    {MesosServer::agent, "task_hardening", "on", "each app can opt out by itself"},
    {MesosServer::agent, "disk_guard", "on", "every node's disk is guarded"},
};

}  // namespace

void add_unsupported_flags(MesosServer server, Flags& flags) {
  static std::string unread_text;  // the values are taken from Flags::given()
  static bool unread_switch = false;
  for (const UnsupportedFlag& flag : unsupported_flags) {
    const std::string help = flag.neutral.empty()
                                 ? fmt::format("rejected: {}", flag.why)
                                 : fmt::format("must be {}: {}", flag.neutral, flag.why);
    if (flag.server == server && flag.neutral == "false") {
      flags.toggle(std::string(flag.name), &unread_switch, help);
    } else if (flag.server == server) {
      flags.text(std::string(flag.name), &unread_text, help);
    }
  }
}

std::vector<std::string> unsupported_flags_in(MesosServer server,
                                              const std::map<std::string, std::string>& given) {
  std::vector<std::string> problems;
  for (const UnsupportedFlag& flag : unsupported_flags) {
    const auto value = given.find(std::string(flag.name));
    if (flag.server == server && value != given.end() && value->second != flag.neutral) {
      problems.push_back(fmt::format("--{} is not supported: {}", flag.name, flag.why));
    }
  }
  return problems;
}

bool check_unsupported_flags(MesosServer server, const Flags& flags) {
  const std::vector<std::string> problems = unsupported_flags_in(server, flags.given());
  for (const std::string& problem : problems) {
    stdio::println(stderr, "synod {}: {}", server == MesosServer::master ? "master" : "agent",
                   flags.as_given(problem));
  }
  return problems.empty();
}

}  // namespace synod::cli
