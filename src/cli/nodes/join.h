// `synod join`, in its two forms.
#pragma once

#include <string>
#include <vector>

#include "server/node/node_file.h"
#include "server/session/session.h"

namespace synod::cli {

struct JoinFlags {
  std::vector<std::string> hosts;
  bool first = false;
  std::string token;
  std::string auth;
  std::string path = "/mesos";
  std::string directory;
  std::string overlay;
  Duration replace_after;  // zero: the default
};

// "super:PASSWORD" of --auth; empty without one.
Result<std::string> super_of(const std::string& auth);

Status create_secure_cluster(Session& session, const JoinFlags& flags, const NodePaths& paths);
// A step of that. Precondition: the node has its certificate, and the host is its address.
Status start_first_node(Session& session, const JoinFlags& flags, const NodePaths& paths);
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
