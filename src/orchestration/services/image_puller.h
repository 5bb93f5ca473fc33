// Has agents pull the images that changes wait for, and learns their digests
// (core/images/digests.h). One agent resolves the tag; the app's other agents then pull that
// digest. Objects of the content store are delivered first. A new leader begins anew.
//
// Threads  Confined to its Lane.
// Memory   An entry for each app that awaits its image or lacks a digest.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/controllers/content/keeper.h"
#include "orchestration/rights/secrets.h"
#include "orchestration/services/forecast/snapshot.h"
#include "orchestration/services/images/image_keeper.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"

namespace synod::services {

class ImagePuller {
 public:
  struct Callbacks {
    forecast::SnapshotSource snapshots;
    std::function<void(const core::Event&)> submit;
    std::function<std::optional<ports::HostPort>()> master;  // none unless this process leads
    access::Voucher vouch;
    content::Keeper& content;
    rights::Secrets& logins;  // for registries
  };

  ImagePuller(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
              const core::Core& core, Callbacks callbacks);
  ~ImagePuller();
  ImagePuller(const ImagePuller&) = delete;
  ImagePuller& operator=(const ImagePuller&) = delete;

  void lead();
  void see(const core::Effect& effect);

 private:
  class AppPull;

  void follow(const std::string& app, bool has_started);

  ports::Lane& lane_;
  http::Client client_;
  const core::Core& core_;
  Callbacks callbacks_;
  ImageKeeper keeper_;  // of what was pulled
  Instant next_start_;  // pulls of many apps begin one after the other
  std::map<std::string, std::shared_ptr<AppPull>> pulls_;
};

}  // namespace synod::services
