// Tells each agent which images and writable layers its garbage collection must leave: those of
// the apps that run there, and of all apps that are stopped or lack an instance. It also
// names the apps that were deleted, whose layers go at once.
//
// Source   docs/decisions/agent.md.
// Threads  Confined to its Lane.
// Memory   An entry for each app with an image, and for each agent.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "orchestration/services/forecast/snapshot.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"
#include "platform/ports/turns.h"

namespace synod::services {

class ImageKeeper {
 public:
  struct Callbacks {
    forecast::SnapshotSource snapshots;
    std::function<std::optional<ports::HostPort>()> master;  // none unless this process leads
    access::Voucher vouch;
  };

  ImageKeeper(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
              const core::Core& core, Callbacks callbacks)
      : lane_(lane),
        client_(lane, network, {.tls = tls}),
        core_(core),
        callbacks_(std::move(callbacks)),
        turns_(lane) {}

  void lead();
  void see(const core::Effect& effect);

 private:
  struct Needs {
    std::set<std::string> images;
    std::string created;           // of its containers, if they have layers
    std::set<std::string> agents;  // "": any of them

    friend bool operator==(const Needs&, const Needs&) = default;
  };

  void note_change(const std::string& app);
  void begin_later();
  void review(const std::string& app);
  void begin_round();
  void tell_next();
  std::string list_for(const std::string& agent) const;
  void end_round();

  ports::Lane& lane_;
  http::Client client_;
  const core::Core& core_;
  Callbacks callbacks_;
  std::set<std::string> changed_;                         // apps, not reviewed yet
  std::map<std::string, Needs> needs_;                    // by app
  std::map<std::string, std::set<std::string>> apps_on_;  // by agent, as in Needs
  std::map<std::string, std::uint32_t> told_;             // the checksum of each agent's list
  std::vector<std::string> queued_;                       // agents, in this round
  std::map<std::string, std::unique_ptr<http::Call>> calls_;
  std::deque<std::pair<std::string, std::string>> deleted_;  // apps and their Needs::created
  bool is_busy_ = false;
  bool has_news_ = false;
  ports::Turns turns_;
  ports::Scope retry_;
  ports::Scope scope_;
};

}  // namespace synod::services
