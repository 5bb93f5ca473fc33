// What a coordinator's state says of the cluster in it, read without any server running.
//
// Purity  Functions of their arguments.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "coordination/znode/state.h"
#include "platform/base/instant.h"
#include "platform/base/result.h"
#include "platform/ports/address.h"

namespace synod::cli {

struct StoredCluster {
  bool has_masters = false;
  std::set<std::string> logins;   // digest identities that may read it; empty: everybody may
  std::set<std::string> key_ids;  // of the keys that its secrets need
  std::size_t apps = 0;
  std::size_t jobs = 0;
  std::size_t users = 0;
  std::size_t tokens = 0;
  std::size_t secrets = 0;

  // `login`: user:password, as the masters show it.
  bool is_open_to(const std::string& login) const;
};

// `path`: the masters' znode, "/mesos".
StoredCluster stored_cluster(const znode::State& state, const std::string& path);

// A node that is missing is created with its parent's ACL. Leaves a session open.
Status replace_data(znode::State& state, const std::string& node, const Bytes& data, WallTime now);

// Users' credentials count only after `synod acl confirm`. False: access control is not on.
Result<bool> suspend_credentials(znode::State& state, const std::string& path, WallTime now);

// Masters then wait for no agent, and report its tasks as lost at once. Leaves a session open.
Status forget_agents(znode::State& state, const std::string& path, WallTime now);

}  // namespace synod::cli
