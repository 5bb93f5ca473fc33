#include "orchestration/services/metronome/schedule_rules.h"

#include <fmt/format.h>

#include "orchestration/services/jobs/cron.h"

namespace synod::services {
namespace {

bool is_paused_by_operator(const jobs::Record* record) {
  return record != nullptr && record->job.schedule && !record->job.schedule->enabled &&
         !record->pause.is_by_file;
}

}  // namespace

void keep_pause(const jobs::Record* before, const json::Value& file, jobs::Job* job) {
  const json::Value::Array& schedules = file["schedules"].items();
  if (is_paused_by_operator(before) && job->schedule && !schedules.empty() &&
      schedules.front().find("enabled") == nullptr) {
    job->schedule->enabled = false;
  }
}

std::string wrong_with_days(std::string_view cron) {
  const auto parsed = jobs::Cron::parse(cron);
  return parsed && parsed->has_ambiguous_days()
             ? "sets both day fields. Put | before the day of the week if either suffices, as in "
               "a crontab, or + if both must match, as in Metronome"
             : "";
}

http::Headers schedule_warnings(const jobs::Record* before, const jobs::Job& job,
                                bool is_from_file) {
  http::Headers fields;
  if (!job.schedule) {
    return fields;
  }
  const auto warn = [&](std::string_view text) {
    fields.add("Warning", fmt::format("299 synod \"{}: {}\"", job.id, text));
  };
  if (is_from_file && is_paused_by_operator(before)) {
    warn(job.schedule->enabled
             ? "it was paused, and is resumed because its definition has enabled: true"
             : "it stays paused; to resume it: synod job resume " + job.id);
  }
  return fields;
}

}  // namespace synod::services
