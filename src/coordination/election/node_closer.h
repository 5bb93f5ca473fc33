// Closes nodes to strangers: those made while no credentials were given, or by a release that left
// them open.
//
// Where the world may do more with a node than the wanted ACL allows it, the node gets that ACL;
// any other is somebody's choice and stays. The node first, then what lies below it: new nodes are
// made with the wanted ACL by whoever makes them.
//
// Threads  Confined to its Lane.
// Memory   Borrows the client. Destroying it abandons what is under way.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::election {

class NodeCloser {
 public:
  NodeCloser(ports::Lane& lane, zkclient::Client& client, zkwire::AclList wanted);

  // The node and all below it. What a server refuses now is tried again; a node that belongs to
  // others is named in the log.
  void close(const std::string& path);

 private:
  using Names = std::vector<std::string>;

  void look_below(const std::string& path);
  void close_some(const std::string& path, const std::shared_ptr<const Names>& names,
                  std::size_t first);
  void change(const std::string& path);
  // Asks again later, unless the node is gone or not ours.
  void failed(const std::string& path, const zkclient::Failure& failure);

  ports::Lane& lane_;
  zkclient::Client& client_;
  const zkwire::AclList wanted_;
  bool told_ = false;
  ports::Scope scope_;
};

}  // namespace synod::election
