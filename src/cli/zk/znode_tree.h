// The persistent znodes below a path, read and written one by one as JSON.
//
// Source   docs/formats/backup-repository.md.
// Threads  The main thread only: calls block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/zk/ticket_network.h"
#include "server/calls/zk_connection.h"

namespace synod::cli {

class ZnodeTree {
 public:
  ZnodeTree(Session& session, const std::string& root)
      : session_(session), root_(root), open_{root} {}
  ~ZnodeTree();
  ZnodeTree(const ZnodeTree&) = delete;
  ZnodeTree& operator=(const ZnodeTree&) = delete;

  // To the cluster's coordinators, with the rights of the root's namespace.
  Status connect(const Target& cluster);
  // To another ensemble. `auth`: "digest:USER:PASSWORD".
  Status connect(const Target& servers, const std::string& auth);

  // The paths of the root's children, without the servers' own.
  Result<std::vector<std::string>> tops();
  // Parents first; null at the end.
  Result<json::Value> read_next();
  // Null if it is ephemeral.
  Result<json::Value> read_one(const std::string& path);
  // Creates it. "/" exists, and gets only its data and its ACL.
  Status write(const json::Value& node);
  Status create_parent();
  // With all below it, if it exists.
  Status remove(const std::string& path);

  std::function<void()> meanwhile = [] {};  // called often

 private:
  template <typename T>
  Result<T> call(const std::string& path, const std::function<void(zkclient::Done<T>)>& request);
  Status advance_sequence(const std::string& path, std::int64_t count);

  Session& session_;
  const std::string root_;
  std::vector<std::string> open_;  // not read yet
  Target servers_;
  std::optional<TicketNetwork> tickets_;
  std::optional<ZkConnection> connection_;
  bool is_connected_ = false;
};

}  // namespace synod::cli
