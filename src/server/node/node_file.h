// Where a node that joined with a token, or by `--first --secure`, keeps what makes it one.
//
// Source  docs/formats/node-records.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/base/result.h"
#include "platform/ports/disk.h"

namespace synod::cli {

// With the package, or below the directory of `synod join --dir`.
struct NodePaths {
  // `own_directory`: empty with the package.
  explicit NodePaths(const std::string& own_directory);
  // Of the agent's --node_file.
  static NodePaths of_node_file(const std::string& path);

  bool has_units() const { return directory.empty(); }
  // Who must own the files of the servers; empty: we do.
  std::string user() const;

  std::string directory;
  std::string node_file;
  std::string certificate;
  std::string authority;  // the first node's directory with the root CA
  std::string zoo_config;
  std::string spare_config;  // the operator's lines of it, while the node has no coordinator
  std::string data;
  std::string login;
  std::string super;
  std::string secrets_key;
  std::string backups;
  std::string master_socket;
};

// Nothing unless `synod join` has written this zoo.cfg.
std::optional<NodePaths> joined_paths(const std::string& zoo_config);

struct NodeFile {
  std::string host;
  std::uint32_t number = 0;  // of the coordinator that has been started here
};

Result<NodeFile> read_node_file(ports::Disk& disk, const std::string& path);
Status write_node_file(ports::Disk& disk, const std::string& path, const NodeFile& file);

}  // namespace synod::cli
