// Where the schedulers of apps are: all that stand for election, whoever leads.
//
// While the coordinators cannot be reached those that were found last stay.
//
// Threads  Confined to its Lane; the callback comes on later turns.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkclient/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::names {

// Beside the masters' path of the same cluster, where each has a node.
inline constexpr char schedulers_path[] = ".services.election";

class Schedulers {
 public:
  using Found = std::function<void(const std::vector<ports::HostPort>&)>;

  // `connect.path`: the masters'.
  Schedulers(ports::Lane& lane, ports::Network& network, zkclient::ConnectString connect,
             Duration session_timeout, Found found);

  // To a coordinator that has a quorum.
  bool is_connected() const { return client_->state() == zkclient::State::connected; }

 private:
  struct Look;  // at all of them, one after the other

  void begin();
  void list();
  void read(const std::shared_ptr<Look>& look);
  void look_later();

  ports::Lane& lane_;
  ports::Network& network_;
  zkclient::ConnectString connect_;
  const std::string path_;
  const Duration session_timeout_;
  Found found_;
  std::unique_ptr<zkclient::Client> client_;
  bool is_watched_ = false;
  ports::Scope scope_;
};

}  // namespace synod::names
