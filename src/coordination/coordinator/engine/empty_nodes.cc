#include "coordination/coordinator/engine/empty_nodes.h"

#include <algorithm>
#include <set>

namespace synod::coordinator {
namespace {

// In one call: less than a millisecond.
constexpr int looks_max = 1000;
constexpr std::int64_t minute_ms = 60'000;

}  // namespace

void EmptyNodes::begin(Instant now) {
  next_pass_ = now + options_.interval;
  last_call_ = now;
  passing_ = false;
}

bool EmptyNodes::is_due(const znode::Node& node, WallTime wall) const {
  if (node.num_children() > 0) {
    return false;
  }
  const std::int64_t age_ms = wall.millis - node.mtime;
  const std::int64_t ttl_ms = znode::ttl_of_owner(node.owner);
  if (ttl_ms >= 0) {
    return age_ms > ttl_ms;
  }
  const bool was_used = node.cversion() > 0;
  return was_used || (options_.never_used > Duration() && age_ms > options_.never_used.millis());
}

std::vector<std::string> EmptyNodes::due(Instant now, WallTime wall, const znode::State& state) {
  const std::int64_t since_ms = std::clamp<std::int64_t>((now - last_call_).millis(), 0, minute_ms);
  last_call_ = now;
  std::vector<std::string> paths;
  if (!passing_ && now < next_pass_) {
    return paths;
  }
  const std::set<std::string>& all = state.expiring();
  if (!passing_) {
    passing_ = true;
    next_pass_ = now + options_.interval;
    seen_.clear();
  }
  const auto count_max = static_cast<std::size_t>(
      std::max<std::int64_t>(since_ms * options_.per_minute_max / minute_ms, 1));
  auto next = all.upper_bound(seen_);
  for (int i = 0; i < looks_max && next != all.end() && paths.size() < count_max; ++i, ++next) {
    seen_ = *next;
    if (is_due(*state.tree().find(seen_), wall)) {
      paths.push_back(seen_);
    }
  }
  passing_ = next != all.end();
  return paths;
}

}  // namespace synod::coordinator
