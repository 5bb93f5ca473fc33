// A request that uses a feature waits until every node has the release that brought it. An earlier
// one would ignore the feature, or drop it from the record when it leads.
//
// Threads  Confined to the leading app scheduler's Lane.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "orchestration/operations/core/release.h"
#include "orchestration/operations/features.h"
#include "platform/access/seal.h"
#include "platform/http/client.h"
#include "platform/ports/scope.h"

namespace synod::operations {

// At the master: {"outdated": what is behind, or ""}. With ?all=true it answers 503 instead of ""
// while it expects agents to register.
inline constexpr char release_route[] = "/synod/v1/release";

// Empty if it may proceed. `outdated`: "the agent at 10.0.0.2 runs ...", or empty.
std::string why_wait_for_release(const http::Request& request, const std::string& outdated);

class ReleaseWatch {
 public:
  struct Sources {
    std::function<void(const char* feature, const FeatureKnown&)> schedulers_know;
    std::function<std::optional<ports::HostPort>()> master;
    access::Voucher vouch;
  };

  ReleaseWatch(ports::Lane& lane, ports::Network& network, const ports::Tls& tls)
      : lane_(lane), http_(lane, network, {.tls = tls}) {}

  void start(Sources sources);
  const std::string& outdated() const { return agent_.empty() ? scheduler_ : agent_; }

 private:
  void look();
  void look_again();

  ports::Lane& lane_;
  http::Client http_;
  Sources sources_;
  std::string agent_;
  Instant began_;
  std::string scheduler_;
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::operations
