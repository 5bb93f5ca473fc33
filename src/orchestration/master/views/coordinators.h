// The coordination servers as they tell of themselves: `mntr`, asked of each server of --zk.
//
// Works with every server that speaks the four-letter words. Where mntr is not allowed (Apache
// ZooKeeper unless configured), srvr tells less; a server that answers neither is unreachable, or
// silent about itself.
//
// Source   ZooKeeper Administrator's Guide, "The Four Letter Words".
// Threads  Confined to its Lane.
// Memory   At most one connection to each server.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/zkclient/connect_string.h"
#include "platform/base/instant.h"
#include "platform/ports/address.h"
#include "platform/ports/lane.h"
#include "platform/ports/network.h"
#include "platform/ports/scope.h"

namespace synod::master {

struct CoordinatorView {
  ports::HostPort endpoint;
  // leader, follower, observer, standalone, electing, unreachable
  std::string state = "unreachable";
  std::string version;
  std::uint64_t zxid = 0;
  std::uint64_t ballot = 0;  // 0: it does not tell
  std::uint64_t znodes = 0;
  std::uint64_t sessions = 0;
  std::uint64_t connections = 0;
  double fsync_p99_ms = 0;
  struct Etcd {
    std::uint64_t keys = 0;
    std::uint64_t size_bytes = 0;
    std::uint64_t quota_bytes = 0;  // 0: none
    bool no_space = false;
  };
  std::optional<Etcd> etcd = {};  // once its keyspace has been written
  bool is_state_full = false;     // at synod.stateLimit
  // "/shop" -> "keys_bytes" -> 512; "/" has the defaults. Empty: it enforces no such quotas.
  std::map<std::string, std::map<std::string, std::uint64_t>> namespaces = {};
  std::shared_ptr<const std::string> mntr = {};  // its whole answer
};

// Reads an answer to mntr or srvr into the view; false if it is neither.
bool read_mntr(const std::string& answer, CoordinatorView& out);
bool read_srvr(const std::string& answer, CoordinatorView& out);

// /synod/v1/rights/quotas, with the namespaces that the caller sees.
std::string state_quotas_page(const std::vector<CoordinatorView>& servers,
                              const std::function<bool(const std::string&)>& sees);

class Coordinators {
 public:
  Coordinators(ports::Lane& lane, ports::Network& network, zkclient::ConnectString zk);
  ~Coordinators();
  Coordinators(const Coordinators&) = delete;
  Coordinators& operator=(const Coordinators&) = delete;

  // Calls back on a later turn with what is known, at most `age` old.
  void look(Duration age, std::function<void()> done);
  // In the order of --zk, or of the ensemble's own list where that says more.
  const std::vector<CoordinatorView>& last() const { return last_; }

 private:
  class Question;
  void settle_servers();
  void stop_waiting(Instant began);
  void finish(std::size_t server, CoordinatorView view);
  void answer_later();

  ports::Lane& lane_;
  ports::Network& network_;
  zkclient::ConnectString zk_;
  std::vector<ports::HostPort> members_;  // as the ensemble has them
  std::vector<ports::HostPort> servers_;  // those that last_ is about
  bool members_answered_ = false;         // any of them, ever
  int silent_looks_ = 0;
  std::vector<CoordinatorView> last_;
  Instant looked_at_;
  bool looked_ = false;
  Instant impatient_until_;
  ports::TimerId timer_;
  std::size_t open_ = 0;  // questions under way
  std::vector<std::unique_ptr<Question>> questions_;
  std::vector<std::function<void()>> waiting_;
  ports::Scope scope_;
};

}  // namespace synod::master
