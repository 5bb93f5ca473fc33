// The tree of the coordination service over HTTP, for the page: what nodes open to everybody,
// whatever the master itself may do there.
//
// Its session begins with the first request and ends when nobody has asked for a while. Nodes of
// Synod's own are shown and not changed.
//
// Format   docs/formats/console.md, /synod/v1/znodes.
// Threads  Confined to its Lane.
// Memory   At most 32 requests under way, each with its node and at most 1,000 children.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "coordination/zkclient/client.h"
#include "platform/http/server.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::master {

class Znodes {
 public:
  // `connect`: where the masters stand. Its credentials are not used.
  Znodes(ports::Lane& lane, ports::Network& network, zkclient::ConnectString connect);
  ~Znodes();
  Znodes(const Znodes&) = delete;
  Znodes& operator=(const Znodes&) = delete;

  // The caller may do it.
  void handle(const http::Request& request, http::Responder responder);

 private:
  struct Look;
  using Shared = std::shared_ptr<Look>;  // by the answers that it gathers

  zkclient::Client& client();
  void rest_later();
  // Goes on if the node's ACL gives the permission to everybody; others are told that it does not.
  void if_open(const std::string& path, std::int32_t perm, const Shared& look,
               std::function<void()> then);
  void read(const Shared& look);
  void read_children(const Shared& look);
  void change(const http::Request& request, const Shared& look);
  bool is_own(const std::string& path) const;

  ports::Lane& lane_;
  ports::Network& network_;
  const zkclient::ConnectString connect_;
  const std::string own_path_;
  std::unique_ptr<zkclient::Client> client_;
  std::size_t looks_ = 0;  // under way
  Instant used_at_;
  ports::TimerId rest_;
  ports::Scope scope_;
};

}  // namespace synod::master
