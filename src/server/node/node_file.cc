#include "server/node/node_file.h"

#include <filesystem>

#include "platform/base/input_limits.h"
#include "platform/json/value.h"
#include "server/config/content.h"
#include "server/config/installed.h"
#include "server/config/secrets_key.h"

namespace synod::cli {
namespace {

constexpr char installed_node_file[] = "/etc/synod/joined.node";

}  // namespace

NodePaths::NodePaths(const std::string& own_directory) : directory(own_directory) {
  const auto either = [&](const char* installed, const char* own) {
    return has_units() ? std::string(installed) : directory + own;
  };
  node_file = either(installed_node_file, "/node.json");
  certificate = either("/etc/synod/joined.pem", "/node.pem");
  authority = either("/etc/synod/ca", "/ca");
  zoo_config = either(joined_zoo_config_path, "/c1/zoo.cfg");
  spare_config = either("/etc/synod/spare.cfg", "/spare.cfg");
  data = either(installed_data_dir, "/c1");
  login = either(joined_login_path, "/login");
  super = either(joined_super_path, "/super");
  secrets_key = has_units() ? installed_secrets_key : secrets_key_in(directory);
  backups = either("/var/backups/synod", "/backups");
  master_socket = either("/var/lib/synod/master/", "/m1/") + own_socket_name;
}

NodePaths NodePaths::of_node_file(const std::string& path) {
  return NodePaths(path == installed_node_file ? "" : path.substr(0, path.rfind('/')));
}

std::string NodePaths::user() const { return has_units() ? installed_user : ""; }

std::optional<NodePaths> joined_paths(const std::string& zoo_config) {
  const NodePaths paths(
      zoo_config == joined_zoo_config_path
          ? ""
          : std::filesystem::path(zoo_config).parent_path().parent_path().string());
  const auto text = read_content(zoo_config, limits::zoo_cfg_size);
  // Operators edit the file. Its first line only tells it from those of `synod up`.
  const bool is_joined =
      zoo_config == paths.zoo_config && text &&
      (paths.has_units() || text->find("# Written by `synod join`") != text->npos);
  return is_joined ? std::optional(paths) : std::nullopt;
}

Result<NodeFile> read_node_file(ports::Disk& disk, const std::string& path) {
  SYNOD_TRY_ASSIGN(const Bytes text, ports::read_file(disk, path, limits::settings_size));
  const json::Value json = json::parse(text).value_or({});
  if (json["format"].as_int() != 1) {
    return Error{ErrorCode::corrupt, path + " is damaged, or of a later release"};
  }
  return NodeFile{std::string(json["host"].as_string()),
                  static_cast<std::uint32_t>(json["number"].as_int())};
}

Status write_node_file(ports::Disk& disk, const std::string& path, const NodeFile& file) {
  const json::Value json =
      json::Value::object({{"format", 1}, {"host", file.host}, {"number", file.number}});
  return ports::write_file_atomically(disk, path, json::to_string(json) + "\n");
}

}  // namespace synod::cli
