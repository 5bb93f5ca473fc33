#include "orchestration/services/metronome/timetable.h"

#include <algorithm>

#include "orchestration/services/jobs/starts.h"
#include "platform/base/input_limits.h"

namespace synod::services {
namespace {

// There are some 600.
constexpr std::size_t zones_kept_max = 1'000;

// "America/Argentina/Buenos_Aires", "Etc/GMT+5": nothing that leads out of the database.
bool is_zone_name(const std::string& name) {
  return !name.empty() && name.size() <= limits::zone_name.value && name.front() != '/' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  c == '/' || c == '_' || c == '+' || c == '-';
         });
}

}  // namespace

Result<jobs::Zone> Timetable::look_up(const std::string& name) const {
  if (name == "UTC") {
    return jobs::Zone();
  }
  auto bytes = read_ ? read_(name) : std::nullopt;
  if (const std::string present(present_name_of_zone(name)); !bytes && !present.empty()) {
    if (present == "Etc/UTC") {
      return jobs::Zone();
    }
    bytes = read_ ? read_(present) : std::nullopt;
  }
  return bytes ? jobs::Zone::parse(*bytes)
               : Error{ErrorCode::not_found,
                       "is not a time zone known to this machine: \"" + name +
                           "\" (such as Europe/Berlin; they come with the package tzdata)"};
}

const Result<jobs::Zone>& Timetable::find(const std::string& name) {
  const auto known = zones_.find(name);
  if (known != zones_.end()) {
    return known->second;
  }
  if (zones_.size() >= zones_kept_max) {
    zones_.clear();  // somebody tries names
  }
  return zones_.emplace(name, look_up(name)).first->second;
}

std::string Timetable::wrong_with(const std::string& zone) {
  if (zone.size() > limits::zone_name.value) {
    return limits::past(limits::zone_name);
  }
  if (!is_zone_name(zone)) {
    return "is not a time zone name such as Europe/Berlin: \"" + zone + "\"";
  }
  const auto& found = find(zone);
  return found ? "" : found.error().message;
}

std::optional<WallTime> Timetable::next(const jobs::Schedule& schedule, WallTime after) {
  const auto cron = jobs::Cron::parse(schedule.cron);
  static const Result<jobs::Zone> none = Error{ErrorCode::not_found, "its time zone has no name"};
  const auto& zone = is_zone_name(schedule.timezone) ? find(schedule.timezone) : none;
  if (!cron || !zone) {
    log_.error("services", "no run will start by \"{}\": {}", schedule.cron,
               cron ? zone.error().message : cron.error().message);
    return std::nullopt;
  }
  return jobs::next_start(*cron, *zone, after);
}

}  // namespace synod::services
