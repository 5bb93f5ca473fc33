#include "orchestration/services/jobs/starts.h"

#include <algorithm>

namespace synod::services::jobs {

std::optional<WallTime> next_start(const Cron& cron, const Zone& zone, WallTime after) {
  if (cron.every() > Duration()) {
    const std::int64_t every = cron.every().millis();
    return WallTime{(after.millis / every + 1) * every};
  }
  std::int64_t from = after.millis / 1000 + 1;
  while (true) {
    const Zone::Span span = zone.at(from);
    std::int64_t local = from + span.offset;
    if (!cron.is_interval() && span.begin != INT64_MIN) {
      const std::int32_t before = zone.at(span.begin - 1).offset;
      if (before < span.offset && from == span.begin) {
        const auto left_out = cron.next(span.begin + before);
        if (left_out && *left_out < span.begin + span.offset) {
          return WallTime{span.begin * 1000};
        }
      }
      local = std::max(local, span.begin + std::max(before, span.offset));
    }
    const auto wanted = cron.next(local);
    if (!wanted) {
      return std::nullopt;
    }
    if (*wanted - span.offset < span.end) {
      return WallTime{(*wanted - span.offset) * 1000};
    }
    from = span.end;
  }
}

}  // namespace synod::services::jobs
