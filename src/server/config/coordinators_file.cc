#include "server/config/coordinators_file.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <utility>

#include "platform/machine/durable_files.h"

namespace synod::cli {
namespace {

using Servers = std::vector<ports::HostPort>;

constexpr std::size_t kept_max = 255;  // as many as an ensemble can have

Servers read_servers(const std::string& path, const std::string& given) {
  std::ifstream file(path);
  Servers servers;
  bool counts = false;
  for (std::string line; std::getline(file, line) && servers.size() < kept_max;) {
    const std::size_t space = std::min(line.find(' '), line.size());
    const std::string value = line.substr(std::min(space + 1, line.size()));
    if (line.starts_with("given ")) {
      counts = value == given;
    } else if (counts && line.starts_with("server ")) {
      if (const auto server = ports::parse_host_port(value, 0); server && server->port != 0) {
        servers.push_back(*server);
      }
    }
  }
  return servers;
}

void write_servers(const std::string& path, const std::string& given, const Servers& servers) {
  const std::string fresh = path + ".new";
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  std::ofstream file(fresh, std::ios::trunc);
  file
      << "# The coordinators as this server last heard of them; it writes this file itself.\ngiven "
      << given << "\n";
  for (const ports::HostPort& server : servers) {
    file << "server " << ports::to_string(server) << "\n";
  }
  file.close();
  if (file) {
    // Everybody's commands on this machine read it.
    using std::filesystem::perms;
    std::filesystem::permissions(
        fresh, perms::owner_read | perms::owner_write | perms::group_read | perms::others_read,
        error);
    static_cast<void>(machine::publish_file(fresh, path));
  }
  std::filesystem::remove(fresh, error);
}

class KeptRoster final : public zkclient::Roster {
 public:
  KeptRoster(ports::Lane& writer, std::string path, std::string given)
      : writer_(writer),
        path_(std::move(path)),
        given_(std::move(given)),
        servers_(path_.empty() ? Servers() : read_servers(path_, given_)) {}

  Servers servers() override {
    const std::lock_guard lock(mutex_);
    return servers_;
  }

  void learn(const Servers& servers) override {
    {
      const std::lock_guard lock(mutex_);
      if (servers_ == servers) {
        return;
      }
      servers_ = servers;
    }
    if (!path_.empty()) {
      writer_.post(
          [path = path_, given = given_, servers] { write_servers(path, given, servers); });
    }
  }

 private:
  ports::Lane& writer_;
  const std::string path_;
  const std::string given_;
  std::mutex mutex_;
  Servers servers_;
};

}  // namespace

std::string coordinators_path(const std::string& work_directory) {
  return work_directory + "/coordinators";
}

std::shared_ptr<zkclient::Roster> keep_coordinators(ports::Lane& writer,
                                                    const std::string& work_directory,
                                                    const zkclient::ConnectString& given) {
  return std::make_shared<KeptRoster>(
      writer, work_directory.empty() ? "" : coordinators_path(work_directory),
      zkclient::servers_text(given));
}

std::string with_kept_coordinators(const std::string& zk,
                                   const std::vector<std::string>& work_directories) {
  auto connect = zkclient::parse_connect_string(zk);
  if (!connect) {
    return zk;
  }
  const std::string given = zkclient::servers_text(*connect);
  for (const std::string& directory : work_directories) {
    for (const ports::HostPort& server : read_servers(coordinators_path(directory), given)) {
      if (!std::ranges::contains(connect->servers, server)) {
        connect->servers.push_back(server);
      }
    }
  }
  return zkclient::whole_text(*connect);
}

}  // namespace synod::cli
