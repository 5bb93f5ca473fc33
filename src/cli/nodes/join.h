// `synod join`, in its three forms.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {

struct JoinFlags {
  std::vector<std::string> hosts;
  bool coordinator = false;
  bool first = false;
  bool secure = false;
  std::string token;
  std::string auth;
  std::string path = "/mesos";
  std::string directory;
  std::string overlay;
  Duration replace_after;  // zero: the default
};

// "super:PASSWORD" of --auth; empty without one.
Result<std::string> super_of(const std::string& auth);

// With certificates that the operator has made, or with none. Prints nothing with --secure.
Status join_by_address(Session& session, const JoinFlags& flags);
Status create_secure_cluster(Session& session, const JoinFlags& flags, const NodePaths& paths);
// Of a secure cluster whose data has been restored here: its overlay, as --overlay takes it.
std::optional<std::string> restored_overlay(ports::Disk& disk, const NodePaths& paths,
                                            const std::string& path);
// The token may be empty if the node has joined before.
Status join_by_token(Session& session, const JoinFlags& flags, const NodePaths& paths);

// The first address of the host.
Result<ports::Address> resolve_host(Session& session, const ports::HostPort& host);
// `directory`: as in --dir.
NodePaths node_paths(ports::Disk& disk, const std::string& directory);

// For `synod cluster restore`, which ends as one of them.
int join_main(const std::vector<std::string>& arguments);
int up_main(const std::vector<std::string>& arguments);

}  // namespace synod::cli
