// What the masters and agents say about volumes, and how they are asked.
//
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/controllers/volumes/app_volumes.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::services::volume_ops {

struct AgentFacts {
  std::string id;
  std::string name;
  std::string state;  // as in /synod/v1/cluster
  // Not asked, or the reason why it has not answered, if it is an error.
  Result<std::vector<StoredVolume>> volumes = Error{ErrorCode::unreachable, "it cannot be reached"};
  std::optional<Duration> registered_for = {};  // nullopt while it has not registered
  std::optional<bool> has_overlay = {};         // if it was probed, and has answered
  std::string machine = {};                     // its address
  std::string pin = {};                         // as a Compose service names it: "name=a1"
  // By a volume's path: the name of the agent whose copy has superseded this one's.
  std::map<std::string, std::string> superseded = {};
  // Likewise: the ids of the agents that do not know yet that this copy has superseded theirs.
  std::map<std::string, std::set<std::string>> supersedes = {};
  // By host path: its copy of the catalog's record.
  std::map<std::string, std::string> directories = {};

  bool is_reachable() const {
    return state == "active" || state == "draining" || state == "deactivated";
  }
};

struct Facts {
  std::vector<AgentFacts> agents;  // without those that are gone

  bool has_sizes = true;  // false: a listing is quick, and passes over agents that are silent

  std::map<std::string, std::string> ids_by_name() const;
  const AgentFacts* find(const std::string& id) const;
  bool is_reachable(const std::string& id) const;
};

// The agents' volume routes, by way of the leading master.
class Agents {
 public:
  // unreachable: another try may succeed.
  using Answered = std::function<void(Result<Bytes>)>;

  Agents(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
         std::function<std::optional<ports::HostPort>()> master)
      : lane_(lane), client_(lane, network, {.tls = tls}), master_(std::move(master)) {}

  void vouch_by(access::Voucher vouch) { vouch_ = std::move(vouch); }

  // `rest` follows /synod/v1/volumes.
  void ask(const std::string& agent, const char* method, const std::string& rest, Bytes body,
           Answered answered);
  // Whether the named volume has only the files that it was filled from, or none.
  void compare_with_seed(const std::string& agent, const std::string& volume,
                         const std::function<void(Result<bool>)>& done);
  // Without their volumes.
  void look(const std::function<void(Result<Facts>)>& done);
  // Adds the volumes of those among `ids` that are reachable.
  void list(Facts facts, const std::set<std::string>& ids, const std::function<void(Facts)>& done);

 private:
  struct Listing;
  struct Call {
    Answered answered;
    ports::HostPort master;
    std::string agent;  // empty: it is for the master
    Instant began_at;
    std::unique_ptr<http::Call> call = {};
  };

  void ask_master(const char* method, const std::string& target, Bytes body,
                  const std::string& agent, Answered answered);
  void watch_calls();
  void end_lost_calls(const Result<Facts>& facts, Instant asked_at);
  void list_one(const std::shared_ptr<Listing>& listing, AgentFacts& agent);
  void list_next(const std::shared_ptr<Listing>& listing);

  ports::Lane& lane_;
  http::Client client_;
  const std::function<std::optional<ports::HostPort>()> master_;
  access::Voucher vouch_;
  std::map<std::uint64_t, Call> calls_;
  bool is_watching_ = false;
  std::uint64_t calls_made_ = 0;
  ports::Scope scope_;
};

}  // namespace synod::services::volume_ops
