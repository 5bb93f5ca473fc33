#include "server/config/installed.h"

#include <cstdlib>
#include <sstream>

#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

constexpr char settings_path[] = "/etc/synod/synod.conf";

// Where systemd looks for units of packages and of administrators.
constexpr const char* unit_directories[] = {"/etc/systemd/system", "/usr/local/lib/systemd/system",
                                            "/usr/lib/systemd/system", "/lib/systemd/system"};

std::string trimmed(const std::string& line) { return std::string(text::trim(line)); }

// "a b", 'a b' and a\ b, as systemd reads the files that EnvironmentFile= names.
std::string unquoted(const std::string& value) {
  std::string text;
  char open = '\0';
  for (std::size_t i = 0; i < value.size(); ++i) {
    const char c = value[i];
    if (open != '\0' ? c == open : c == '"' || c == '\'') {
      open = open != '\0' ? '\0' : c;
    } else if (c == '\\' && open != '\'' && i + 1 < value.size()) {
      text += value[++i];
    } else {
      text += c;
    }
  }
  return text;
}

// Of people's settings before those of `synod join`; empty if there is none.
std::string setting(ports::Disk& disk, const std::string& name) {
  for (const char* path : {settings_path, joined_settings_path}) {
    const auto text = ports::read_file(disk, path, limits::settings_size);
    if (std::string found = setting_in(text ? *text : "", name); !found.empty()) {
      return found;
    }
  }
  return "";
}

}  // namespace

std::string setting_in(const std::string& text, const std::string& name) {
  std::istringstream lines(text);
  std::string found;
  for (std::string line; std::getline(lines, line);) {
    if (const std::size_t equals = line.find('=');
        equals != std::string::npos && trimmed(line.substr(0, equals)) == name) {
      found = unquoted(trimmed(line.substr(equals + 1)));
    }
  }
  return found;
}

std::vector<std::string> installed_work_dirs() {
  return {"/var/lib/synod/agent", "/var/lib/synod/master", "/var/lib/synod/services"};
}

bool has_units(ports::Disk& disk) {
  if (!disk.exists("/run/systemd/system").value_or(false)) {
    return false;
  }
  for (const std::string directory : unit_directories) {
    if (disk.exists(directory + "/synod-agent.service").value_or(false)) {
      return true;
    }
  }
  return false;
}

std::string installed_zoo_config(ports::Disk& disk) {
  const std::string set = setting(disk, "SYNOD_ZOO_CFG");
  return set.empty() ? "/etc/synod/zoo.cfg" : set;
}

std::string own_tls(ports::Disk& disk) {
  const char* variable = std::getenv("SYNOD_TLS");
  return variable != nullptr && *variable != '\0' ? variable : setting(disk, "SYNOD_TLS");
}

std::string installed_ip(ports::Disk& disk) {
  const std::string ip = setting(disk, "SYNOD_IP");
  return ip.empty() ? "127.0.0.1" : ip;
}

std::string installed_zk(ports::Disk& disk) {
  if (std::string zk = setting(disk, "SYNOD_ZK"); !zk.empty()) {
    return zk;
  }
  const auto text = ports::read_file(disk, installed_settings_path, limits::settings_size);
  if (std::string begun = setting_in(text ? *text : "", "SYNOD_ZK"); !begun.empty()) {
    return begun;
  }
  return disk.exists(settings_path).value_or(false) ? "zk://127.0.0.1:2181/mesos" : "";
}

bool is_never_started(ports::Disk& disk) {
  return setting(disk, "SYNOD_ZK").empty() && !disk.exists(joined_settings_path).value_or(true) &&
         !disk.exists(std::string(installed_data_dir) + "/myid").value_or(true) &&
         !disk.exists(std::string(installed_data_dir) + "/log").value_or(true);
}

}  // namespace synod::cli
