#include "server/config/zoo_config_file.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "coordination/coordinator/journal/owner.h"
#include "platform/base/input_limits.h"
#include "platform/base/saved_text.h"
#include "platform/machine/tls.h"

namespace synod::cli {
namespace {

constexpr char zookeeper_data[] = "/version-2";

// A server that is alone opens no port to others, and would never miss them.
Status check_peer_files(ports::Disk& disk, const coordinator::ZooConfig& config) {
  const ports::Tls files = coordinator::peer_tls_of(config).listen;
  for (const std::string& path : {files.certificate_path, files.authority_path}) {
    SYNOD_TRY_ASSIGN(const bool there, path.empty() ? Result<bool>(true) : disk.exists(path));
    if (!there) {
      return Error{ErrorCode::not_found, path + ", which ssl.quorum.* names: No such file"};
    }
  }
  return {};
}

// Behind `PATH.dynamic.`, in hexadecimal, as ZooKeeper names these files.
std::optional<std::uint64_t> members_version(std::string_view name, const std::string& prefix) {
  std::uint64_t version = 0;
  if (!name.starts_with(prefix)) {
    return std::nullopt;
  }
  name.remove_prefix(prefix.size());
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), version, 16);
  return error == std::errc() && !name.empty() && end == name.data() + name.size()
             ? std::optional(version)
             : std::nullopt;
}

// The file of members to read, where zoo.cfg names `named`. write_dynamic_config() writes a new one
// and then names it: a server that was killed between these has a newer one than it knows, and the
// older may not even name this server.
std::string newest_members_file(ports::Disk& disk, const std::string& path,
                                const std::string& named) {
  const std::size_t slash = path.rfind('/') + 1;  // 0 if there is none
  const std::string folder = path.substr(0, slash);
  const std::string prefix = path.substr(slash) + ".dynamic.";
  const auto known = members_version(named, folder + prefix);
  const auto names = disk.list(folder.empty() ? "." : folder);
  if (!known.has_value() || !names) {
    return named;
  }
  std::uint64_t newest = *known;
  std::string found = named;
  for (const std::string& name : *names) {
    const auto version = members_version(name, prefix);
    if (version.value_or(0) > newest) {
      newest = *version;
      found = folder + name;
    }
  }
  return found;
}

}  // namespace

Result<coordinator::ZooConfig> read_zoo_config(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const Bytes text, ports::read_file(disk, path, limits::zoo_cfg_size));
  SYNOD_TRY_ASSIGN(coordinator::ZooConfig config, coordinator::parse_zoo_config(text));
  if (!config.dynamic_file.empty()) {
    config.dynamic_file = newest_members_file(disk, path, config.dynamic_file);
    auto lines = ports::read_file(disk, config.dynamic_file, limits::zoo_cfg_size);
    if (!lines) {
      return with_context("dynamicConfigFile", lines.error());
    }
    const Status taken = coordinator::take_dynamic_config(config, to_utf8(*lines));
    if (!taken) {
      return with_context(config.dynamic_file, taken.error());
    }
  }
  if (!config.auth.login_file.empty()) {
    SYNOD_TRY_ASSIGN(const Bytes logins,
                     ports::read_file(disk, config.auth.login_file, limits::logins_size));
    SYNOD_TRY(coordinator::take_logins(config, logins));
  }
  SYNOD_TRY(check_peer_files(disk, config));
  SYNOD_TRY_ASSIGN(const std::string elsewhere, coordinator::use_data_where_it_lies(disk, config));
  if (!elsewhere.empty()) {
    config.warn(elsewhere);
  }
  std::optional<std::string> my_id;
  auto file = ports::read_file(disk, config.data_dir + "/myid", limits::my_id_size);
  if (file) {
    my_id = std::move(file).value();
  } else if (file.error().code != ErrorCode::not_found) {
    return file.error();
  }
  SYNOD_TRY(coordinator::complete_zoo_config(config, my_id));
  return config;
}

namespace {

// What to type once ZooKeeper has stopped.
std::string import_command(const coordinator::ZooConfig& config, const std::string& to) {
  std::string members;
  for (const coordinator::ServerLine& server : config.servers) {
    if (!server.observer) {
      members += (members.empty() ? " --members " : ",") +
                 std::to_string(coordinator::number_of(server.id));
    }
  }
  const bool has_logs = config.data_log_dir != config.data_dir;
  return "synod import --from " + config.data_dir +
         (has_logs ? " --logs " + config.data_log_dir : "") + " --to " + to + members;
}

constexpr std::string_view dynamic_key = "dynamicConfigFile";

// The line of zoo.cfg that names the file, its end left out; empty: there is none. The last counts.
std::string_view dynamic_line(std::string_view text) {
  std::string_view found;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
    std::string_view rest = line.substr(std::min(line.find_first_not_of(" \t\f"), line.size()));
    if (rest.starts_with(dynamic_key)) {
      rest.remove_prefix(dynamic_key.size());
      found = rest.find_first_of("=: \t") == 0 ? line : found;
    }
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return found;
}

}  // namespace

Result<bool> write_dynamic_config(ports::Disk& disk, const std::string& path,
                                  const std::string& members) {
  constexpr std::string_view version_key = "version=";
  const std::size_t end = members.rfind(version_key);
  if (end == std::string::npos) {
    return false;
  }
  const std::string name = path + ".dynamic." + members.substr(end + version_key.size());
  SYNOD_TRY_ASSIGN(Bytes text, ports::read_file(disk, path, limits::zoo_cfg_size));
  const std::string_view line = dynamic_line(text);
  const std::string wanted = std::string(dynamic_key) + "=" + name;
  if (line.empty() || line == wanted) {
    return false;
  }
  SYNOD_TRY(ports::write_file_atomically(disk, name, members.substr(0, end)));
  text.replace(static_cast<std::size_t>(line.data() - text.data()), line.size(), wanted);
  SYNOD_TRY(ports::write_file_atomically(disk, path, text));
  return true;
}

Result<bool> take_initialize_file(ports::Disk& disk, const coordinator::ZooConfig& config) {
  const std::string path = config.data_dir + "/initialize";
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(path));
  if (there) {
    SYNOD_TRY(disk.remove(path));
    SYNOD_TRY(disk.sync_directory(config.data_dir));
  }
  return there;
}

namespace {

Result<bool> has_data(ports::Disk& disk, const coordinator::ZooConfig& config) {
  SYNOD_TRY_ASSIGN(const bool log, disk.exists(config.data_log_dir + "/log"));
  SYNOD_TRY_ASSIGN(const bool snapshots, disk.exists(config.data_dir + "/snapshots"));
  return log || snapshots;
}

}  // namespace

Status refuse_zookeeper_data(ports::Disk& disk, const coordinator::ZooConfig& config) {
  std::string theirs;
  for (const std::string& directory : {config.data_dir, config.data_log_dir}) {
    const auto names = disk.list(directory + zookeeper_data);
    if (names && std::any_of(names->begin(), names->end(), [](const std::string& name) {
          return name.starts_with("snapshot.") || name.starts_with("log.");
        })) {
      theirs = directory + zookeeper_data;
    }
  }
  SYNOD_TRY_ASSIGN(const bool ours, theirs.empty() ? Result<bool>(true) : has_data(disk, config));
  if (ours) {
    return {};
  }
  const std::string to = config.data_dir + ".synod";
  return Error{ErrorCode::invalid_argument,
               theirs +
                   " holds Apache ZooKeeper data, which must be imported first: clients would find "
                   "an empty tree. Once ZooKeeper has stopped: " +
                   import_command(config, to) + ", then dataDir=" + to +
                   (config.data_log_dir == config.data_dir ? "" : " without dataLogDir") +
                   ". While it runs: synod mirror"};
}

Status check_data_dirs(ports::Disk& disk, const coordinator::ZooConfig& config) {
  for (const std::string& path : {config.data_dir, config.data_log_dir}) {
    SYNOD_TRY_ASSIGN(const bool exists,
                     config.creates_data_dirs ? Result<bool>(true) : disk.exists(path));
    if (!exists) {
      return Error{ErrorCode::not_found, path + " does not exist, and datadir.autocreate is false"};
    }
  }
  return {};
}

Status check_key_stores(const coordinator::ZooConfig& config) {
  const coordinator::peer::PeerTls peers = coordinator::peer_tls_of(config);
  const bool clients = config.secure_client_port.has_value() || config.client_port_takes_tls;
  const std::pair<ports::Tls, machine::TlsRole> all[] = {
      {clients ? coordinator::client_tls_of(config) : ports::Tls(), machine::TlsRole::server},
      {config.etcd.port.has_value() ? config.etcd.tls : ports::Tls(), machine::TlsRole::server},
      {peers.listen, machine::TlsRole::server},
      {peers.dial, machine::TlsRole::client},
      {coordinator::admin_tls_of(config), machine::TlsRole::server}};
  for (const auto& [tls, role] : all) {
    if (tls.enabled()) {
      SYNOD_TRY(machine::make_tls_context(tls, role));
    }
  }
  return {};
}

}  // namespace synod::cli
