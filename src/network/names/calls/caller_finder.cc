#include "network/names/calls/caller_finder.h"

#include <algorithm>

namespace synod::names::calls {
namespace {

constexpr char app_variable[] = "MARATHON_APP_ID";
constexpr std::int64_t rest_for_each_part_of_work = 20;
// So much may be spent ahead: callers that come seldom, and together, are all looked for.
constexpr Duration ahead_max = Duration::millis(500);
constexpr std::size_t looks_max = 4;

}  // namespace

std::string CallerFinder::last_of(const std::string& app) const {
  const auto it = last_.find(app);
  return it == last_.end() ? "" : it->second;
}

void CallerFinder::find(const std::string& app, const ports::Address& from,
                        const ports::Address& to, const Found& found) {
  if (looks_ >= looks_max || spent_until_ - lane_.now() > ahead_max) {
    return found(last_of(app));
  }
  ++looks_;
  auto back = scope_.wrap([this, app, found](const std::optional<std::string>& id, Duration took) {
    --looks_;
    spent_until_ = std::max(spent_until_, lane_.now()) + took * rest_for_each_part_of_work;
    if (id) {
      last_[app] = id->starts_with('/') ? id->substr(1) : "";
    }
    found(last_of(app));
  });
  other_.post([&lane = lane_, &other = other_, &callers = callers_, from, to, back] {
    const Instant began = other.now();
    const auto id = callers.variable_behind(from, to, app_variable);
    lane.post([back, id, took = other.now() - began]() mutable { back(id, took); });
  });
}

}  // namespace synod::names::calls
