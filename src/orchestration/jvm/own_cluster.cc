#include "orchestration/jvm/own_cluster.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "platform/json/value.h"

namespace synod::jvm {
namespace {

namespace fs = std::filesystem;

constexpr std::uint16_t usual_master_port = 5050;

std::string trimmed_content(const fs::path& path) {
  std::ostringstream whole;
  whole << std::ifstream(path).rdbuf();
  std::string text = whole.str();
  text.erase(text.find_last_not_of(" \t\r\n") + 1);
  return text;
}

std::vector<ports::HostPort> addresses_in(const json::Value& list) {
  std::vector<ports::HostPort> all;
  for (const json::Value& one : list.items()) {
    if (auto address = ports::parse_host_port(std::string(one.as_string()), usual_master_port);
        address) {
      all.push_back(std::move(*address));
    }
  }
  return all;
}

std::optional<OwnCluster> cluster_of_task(const fs::path& identity) {
  const fs::path folder = identity.parent_path();
  if (trimmed_content(folder / "authority.pem").empty()) {
    return std::nullopt;
  }
  const auto leader = [folder] {
    const std::string url = trimmed_content(folder / "master");
    json::Value list = json::Value::array();
    list.push(url.substr(url.rfind('/') + 1));
    return addresses_in(list);
  };
  return OwnCluster{{.authority_path = folder / "authority.pem"}, leader, [identity] {
                      return trimmed_content(identity);
                    }};
}

std::string token_of_login(const fs::path& settings, const std::vector<ports::HostPort>& masters) {
  std::error_code error;
  for (fs::directory_iterator it(settings / "logins", error), end; !error && it != end;
       it.increment(error)) {
    const json::Value login = json::parse(trimmed_content(it->path())).value_or({});
    const std::vector<ports::HostPort> servers = addresses_in(login["servers"]);
    if (std::ranges::find_first_of(servers, masters) != servers.end()) {
      return std::string(login["token"].as_string());
    }
  }
  return "";
}

}  // namespace

std::optional<OwnCluster> own_cluster(const ports::HostPort& named,
                                      const std::map<std::string, std::string>& environment) {
  const auto value_of = [&environment](const char* name) {
    const auto found = environment.find(name);
    return found == environment.end() ? std::string() : found->second;
  };
  const bool names_any = named.host == "leader.master.synod";
  if (const std::string identity = value_of("SYNOD_IDENTITY_FILE");
      names_any && !identity.empty()) {
    return cluster_of_task(identity);
  }
  const std::string xdg = value_of("XDG_CONFIG_HOME");
  const fs::path settings = (xdg.starts_with('/') ? xdg : value_of("HOME") + "/.config") + "/synod";
  const json::Value context = json::parse(trimmed_content(settings / "context.json")).value_or({});
  const std::vector<ports::HostPort> masters = addresses_in(context["masters"]);
  const bool is_named = names_any || std::ranges::contains(masters, named) ||
                        std::ranges::contains(addresses_in(context["aliases"]), named);
  const std::string file(context["tls"].as_string());
  if (!is_named || masters.empty() || file.empty()) {
    return std::nullopt;
  }
  const bool has_key = trimmed_content(file).contains("PRIVATE KEY");
  return OwnCluster{{.certificate_path = has_key ? file : "", .authority_path = file},
                    [masters] { return std::vector(masters); },
                    [settings, masters, given = value_of("SYNOD_TOKEN")] {
                      return given.empty() ? token_of_login(settings, masters) : given;
                    }};
}

}  // namespace synod::jvm
