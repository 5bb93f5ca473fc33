#include "orchestration/services/quota_feed.h"

#include <algorithm>
#include <utility>

#include "orchestration/translate/amounts.h"
#include "platform/http/members.h"
#include "platform/json/value.h"

namespace synod::services {
namespace {

constexpr Duration use_pause = Duration::seconds(1);
// Of a new leader, who does not know the master yet and takes changes meanwhile.
constexpr Duration master_pause = Duration::millis(50);

bool limits_resources(const std::pair<const std::string, core::Quotas::Limits>& folder) {
  return folder.second.contains("cpus") || folder.second.contains("mem") ||
         folder.second.contains("disk");
}

}  // namespace

QuotaFeed::QuotaFeed(ports::Lane& lane, ports::Network& network, zkclient::Client& client,
                     QuotaFeedOptions options)
    : lane_(lane),
      options_(std::move(options)),
      http_(lane, network, {.tls = options_.tls}),
      keeper_(lane, client, options_.registry, [this](core::SetQuotas read) {
        known_.limits = std::move(read.limits);
        known_.guaranteed = std::move(read.guaranteed);
        tell();
        if (!asks_) {
          ask_master();
        }
      }) {}

void QuotaFeed::start() { keeper_.start(); }

void QuotaFeed::ask_master() {
  asks_ = std::any_of(known_.limits.begin(), known_.limits.end(), limits_resources);
  if (!asks_) {
    known_.of_frameworks.clear();  // out of date by the time that it counts again
    return;
  }
  const std::optional<ports::HostPort> master = options_.master();
  if (!master) {
    lane_.after(master_pause, scope_.wrap([this] { ask_master(); }));
    return;
  }
  http::Request request;
  request.target = "/synod/v1/roles";
  http::sign(&request.headers, options_.vouch, access::of_the_cluster());
  http::CallOptions within;
  within.timeout = Duration::seconds(5);
  call_ = http_.request(*master, std::move(request), within,
                        scope_.wrap([this](const Result<http::Response>& answer) {
                          hear(answer);
                          lane_.after(use_pause, scope_.wrap([this] { ask_master(); }));
                        }));
}

void QuotaFeed::hear(const Result<http::Response>& answer) {
  if (!answer || answer->status != 200) {
    return;
  }
  const auto told = json::parse(answer->body);
  if (!told) {
    return;
  }
  std::map<std::string, core::Quotas::Amounts> used;
  for (const auto& [role, amounts] : (*told)["used"].members()) {
    for (std::size_t i = 0; i < core::Quotas::names.size(); ++i) {
      const auto milli = translate::milli_from_double(amounts[core::Quotas::names[i]].as_double(0));
      if (milli && *milli != 0) {
        used[role][i] = *milli;
      }
    }
  }
  if (used != known_.of_frameworks) {
    known_.of_frameworks = std::move(used);
    tell();
  }
}

void QuotaFeed::tell() {
  known_.now = lane_.now();
  options_.tell(known_);
}

}  // namespace synod::services
