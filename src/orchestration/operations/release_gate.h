// A request that uses a feature waits until every node has the release that brought it. An earlier
// one would ignore the feature, or drop it from the record when it leads.
//
// Source   docs/decisions/nodes.md.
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
#include "platform/json/value.h"
#include "platform/ports/scope.h"

namespace synod::operations {

// At the master: {"release", "outdated"}, as in LowestRelease. Only with ?all=true does it look at
// the agents that are not connected.
inline constexpr char release_route[] = "/synod/v1/release";

struct LowestRelease {
  std::string release = gated_release;
  std::string outdated = {};  // "the agent at 10.0.0.2 runs ..."; empty: nothing is behind

  void lower_to(const std::string& other, const std::string& why);
};

// The `features` of an app scheduler.
json::Value::Array with_gated_releases(json::Value::Array others);

// Whether the request may have to wait at all.
bool uses_gated_feature(const http::Request& request);
// Empty if it may proceed.
std::string why_wait_for_release(const http::Request& request, const LowestRelease& lowest);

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
  LowestRelease lowest() const;

 private:
  void look();
  void ask(const ports::HostPort& master);
  void look_again();

  ports::Lane& lane_;
  http::Client http_;
  Sources sources_;
  std::optional<LowestRelease> told_ = LowestRelease();  // by the master; nullopt: not yet
  bool has_seen_all_ = false;                            // and none was behind
  Instant began_;
  const char* of_schedulers_ = gated_release;  // the lowest
  std::unique_ptr<http::Call> call_;
  ports::Scope scope_;
};

}  // namespace synod::operations
