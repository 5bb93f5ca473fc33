#include "cli/tasks/log_merge.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "platform/base/text/duration.h"
#include "platform/base/text/utc.h"
#include "server/config/escaped_output.h"

namespace synod::cli {

Result<LogTimes> log_times_of(bool are_shown, const std::string& since, WallTime now) {
  if (since.empty()) {
    return LogTimes{are_shown};
  }
  if (const auto ago = text::parse_duration(since)) {
    return LogTimes{are_shown, now.millis - ago->millis()};
  }
  if (const auto time = text::parse_utc(since.size() == 10 ? since + "T00:00:00Z" : since)) {
    return LogTimes{are_shown, time->millis};
  }
  return Error{ErrorCode::invalid_argument,
               "--since is a duration such as 10m, or a time in UTC such as 2024-05-01T10:00:00Z"};
}

std::vector<Status> LogMerge::print(const std::vector<std::unique_ptr<LogTail>>& tails) {
  std::vector<Status> statuses(tails.size());
  std::vector<bool> has_more(tails.size(), true);
  const auto order = [](const LogTail* tail) {
    return std::tie(tail->next()->at_ms, tail->launch(), tail->next()->before);
  };
  while (true) {
    std::vector<LogTail*> ready;
    for (std::size_t i = 0; i < tails.size(); ++i) {
      if (has_more[i] && tails[i]->next() == nullptr) {
        const Result<bool> fetched = tails[i]->fetch();
        has_more[i] = fetched && *fetched;
        statuses[i] = fetched ? Status() : fetched.error();
      }
      if (tails[i]->next() != nullptr) {
        ready.push_back(tails[i].get());
      }
    }
    if (ready.empty()) {
      return statuses;
    }
    if (ready.size() > 1 || times_.are_shown || times_.since_ms) {
      for (LogTail* tail : ready) {
        tail->find_times();
      }
    }
    print_next(*std::ranges::min(ready, {}, order));
  }
}

void LogMerge::print_next(LogTail& tail) {
  const std::int64_t at_ms = tail.next()->at_ms;
  // A time holds for all that is written in the second after it.
  constexpr std::int64_t precision_ms = 1000;
  if (!times_.since_ms || (at_ms != 0 && at_ms + precision_ms > *times_.since_ms)) {
    return tail.print_next(file_of_(tail));
  }
  if (at_ms == 0 && !std::exchange(has_warned_, true)) {
    stdio::println(stderr, " warning: --since leaves out lines whose time is not known");
  }
  tail.skip_next();
}

}  // namespace synod::cli
