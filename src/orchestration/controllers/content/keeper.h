// Keeps the objects of the content store where they are needed. All data passes through the
// leading app scheduler and master, because a firewall may keep agents from reaching each other.
//
// Source   docs/decisions/agent.md.
// Threads  Confined to its Lane.
// Memory   One chunk for each copy or upload under way. Idle in a cluster without content.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "orchestration/controllers/content/users.h"
#include "orchestration/services/forecast/snapshot.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::content {

// A quota or a malformed request, which is no failure of the agent that says so.
inline bool is_senders_fault(const Error& error) {
  return error.code == ErrorCode::too_large || error.code == ErrorCode::malformed;
}

class ImageRelay;

// By app, the objects of its next version.
using Deliveries = std::map<std::string, std::set<Reference>>;

class Keeper {
 public:
  struct Sources {
    services::forecast::SnapshotSource snapshots;
    std::function<std::optional<ports::HostPort>()> master;  // none unless this process leads
    access::Voucher vouch;
    Users::HistoryOf history_of;
    std::function<std::set<Reference>()> named_by_jobs;
  };
  using Answered = std::function<void(Result<Bytes>)>;

  Keeper(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
         const services::core::Core& core, Sources sources);
  ~Keeper();
  Keeper(const Keeper&) = delete;
  Keeper& operator=(const Keeper&) = delete;

  // `collects`: it knows all apps, and so may delete what none of them names.
  void lead(bool collects);
  void see(const services::core::Effect& effect);

  // Calls back once all agents that are there now have listed their objects, or failed to.
  void refresh(std::function<void()> then);
  // What apps and jobs name, in any kept version.
  std::set<Reference> named_objects() const;
  const Nodes& nodes() const { return nodes_; }
  // Sends an object's index or, with `chunk`, one of its chunks. The answer to an index lists the
  // chunks that are missing. `beside`: the digests of other objects that need room to be unpacked.
  void put(const std::string& agent, const Reference& object, const std::string& chunk, Bytes body,
           std::uint64_t quota, const Answered& answered, bool is_awaited = false,
           const std::string& beside = {});
  // Copies the objects that are new to the app to the connected agents of its tasks. Call it again
  // while it returns false. `full`: one has no room for an object, or to unpack those of `all` that
  // are new there; the caller has `image` unpacked. `not_found`: no agent has one.
  Result<bool> deliver(const std::string& app, const Deliveries& all,
                       const std::string& image = {});
  // Fails if the app runs on an agent that accepts no tasks.
  Status check_can_restart(const std::string& app) const;
  // Fails if these apps, once they are stopped, would lose their resources to one that waits.
  Status check_nobody_waits_for(const std::set<std::string>& apps) const;
  // Fails if a quota would reject their start: stopped apps do not count against it.
  Status check_quotas_allow_restart(const std::set<std::string>& apps) const;
  // Whether the task's agent has lately rejected an object that it needs.
  bool has_no_room_for(const std::string& task) const;
  // False if too many are under way.
  bool begin_copy(const Copy& copy, const std::string& beside = {});
  // `query` is for the agent's /synod/v1/content.
  void ask(const std::string& agent, const char* method, const std::string& query, Bytes body,
           const Answered& answered, Duration timeout = Duration::seconds(20));

 private:
  struct Listing {
    std::int64_t registered_at = 0;
    Instant due_at;
    bool is_running = false;
    bool has_failed = false;  // so nobody waits for the next one
  };
  struct Transfer;

  void wake();
  void tick();
  void take(const services::forecast::Snapshot& snapshot);
  void list(const std::string& agent);
  void note_failure(const std::string& agent, const Reference& object, const Error& error);
  void act();
  Result<bool> deliver_to(const std::string& agent, const Reference& object, bool checks_room,
                          const std::string& beside);
  void continue_copy(const std::shared_ptr<Transfer>& transfer);
  void collect(const Needs& needs);
  Needs current_needs() const;
  std::string spare_digests(const std::string& agent, const Reference& object) const;
  Bytes note_removals(const std::string& agent, const Reference& object, ByteView answer,
                      bool is_upload);

  ports::Lane& lane_;
  http::Client client_;
  const services::core::Core& core_;
  const Sources sources_;
  Users users_;
  const std::unique_ptr<ImageRelay> relay_;
  std::set<Reference> named_by_jobs_;
  Nodes nodes_;
  std::map<std::string, Listing> listings_;
  std::map<Reference, Instant> unused_since_;
  std::map<Reference, Instant> uploaded_;  // and not deployed since
  std::set<Reference> given_up_;           // for an upload, although old versions name them
  std::set<std::pair<Reference, std::string>> copying_;  // with the agent that gets it
  std::vector<std::function<void()>> waiting_;           // for the listings
  std::map<std::uint64_t, std::unique_ptr<http::Call>> calls_;
  std::uint64_t calls_made_ = 0;
  Instant collect_at_;
  bool collects_ = false;
  bool is_ticking_ = false;
  bool will_act_ = false;
  ports::Scope scope_;
};

}  // namespace synod::content
