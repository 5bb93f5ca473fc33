// All candidates of an election, watched: the masters, or the app schedulers.
//
// Source   docs/formats/services.md: `P.services.election`.
// Threads  Confined to the Controller's Lane.
// Memory   Borrows the client, which outlives it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/base/bytes.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::master {

class Candidates {
 public:
  // The data of their nodes, the leader's first.
  using Changed = std::function<void(const std::vector<Bytes>&)>;

  Candidates(ports::Lane& lane, zkclient::Client& client, std::string path, Changed changed);

  void start() { look(); }

 private:
  void look();
  void look_later();
  void await_path();
  void listed(std::vector<std::string> names);
  void tell();

  ports::Lane& lane_;
  zkclient::Client& client_;
  std::string path_;
  Changed changed_;
  std::vector<std::string> names_;      // of their nodes, the leader's first
  std::map<std::string, Bytes> known_;  // by node
  ports::Scope scope_;
};

}  // namespace synod::master
