#include "orchestration/controllers/duties/backup_times.h"

#include <algorithm>

#include "orchestration/services/jobs/starts.h"

namespace synod::duties {
namespace {

namespace jobs = services::jobs;

constexpr std::int64_t day_s = 86'400;
constexpr std::int64_t usual_keep_s = 14 * day_s;
constexpr std::int64_t period_s_max = 36'500 * day_s;

Result<jobs::Zone> backup_zone(const json::Value& record) {
  const std::string_view rule = record["time_zone"].as_string();
  return rule.empty() ? jobs::Zone() : jobs::Zone::from_rule(rule);
}

// This is the interval by which a backup is late.
Result<std::int64_t> longest_gap_s(const json::Value& record, WallTime now) {
  constexpr int samples = 2000;
  SYNOD_TRY_ASSIGN(const jobs::Cron cron, jobs::Cron::parse(record["cron"].as_string()));
  const auto zone = backup_zone(record);
  if (!zone || cron.has_ambiguous_days()) {
    return Error{ErrorCode::invalid_argument,
                 zone ? "both day fields are set: write +MON if both must match, or |MON"
                      : "time_zone must be a POSIX rule, such as CET-1CEST,M3.5.0,M10.5.0/3"};
  }
  std::int64_t longest = 0;
  std::optional<WallTime> last = jobs::next_start(cron, *zone, now);
  for (int i = 0; i < samples && last && (i == 0 || last->millis < now.millis + 400'000 * day_s);
       ++i) {
    const auto next = jobs::next_start(cron, *zone, *last);
    longest = std::max(longest, (next.value_or(*last).millis - last->millis) / 1000);
    last = next;
  }
  return longest;
}

}  // namespace

Status set_backup_times(json::Value& record, const json::Value& body, WallTime now) {
  if (!body["every_s"].is_null()) {
    if (!body["cron"].as_string().empty()) {
      return Error{ErrorCode::invalid_argument, "give an interval or a cron expression, not both"};
    }
    record.set("cron", "");
  }
  for (const char* field : {"every_s", "keep_s", "verify_every_s", "cron", "time_zone"}) {
    if (!body[field].is_null()) {
      record.set(field, body[field]);
    }
  }
  std::int64_t every_s = record["every_s"].as_int(day_s);
  if (!record["cron"].as_string().empty()) {
    SYNOD_TRY_ASSIGN(every_s, longest_gap_s(record, now));
  } else if (!body["time_zone"].is_null()) {
    return Error{ErrorCode::invalid_argument, "a time zone needs a cron expression"};
  }
  const std::int64_t keep_s = record["keep_s"].as_int(usual_keep_s);
  const std::int64_t verify_s = record["verify_every_s"].as_int();
  if (every_s < 60 || keep_s < 3600 || (verify_s != 0 && verify_s < 60) ||
      std::max({every_s, keep_s, verify_s}) > period_s_max) {
    return Error{ErrorCode::invalid_argument,
                 "the interval is at least a minute, the retention at least an hour, and both at "
                 "most 100 years"};
  }
  record.set("every_s", every_s).set("keep_s", keep_s);
  return {};
}

std::optional<WallTime> next_cron_time(const json::Value& record, WallTime after) {
  const auto cron = jobs::Cron::parse(record["cron"].as_string());
  return cron ? jobs::next_start(*cron, backup_zone(record).value_or({}), after) : std::nullopt;
}

}  // namespace synod::duties
