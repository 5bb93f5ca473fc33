// When schedules want runs, by the time zones of this machine.
//
// Threads  Confined to the Lane of its owner.
// Memory   Keeps each zone that was asked for until forget().
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "orchestration/services/jobs/types.h"
#include "orchestration/services/jobs/zone.h"
#include "platform/base/bytes.h"
#include "platform/base/log.h"

namespace synod::services {

// What the machine's database holds under the name ("Europe/Berlin"); nullopt: nothing.
using ReadZone = std::function<std::optional<Bytes>(const std::string& name)>;

// "America/Los_Angeles" of "US/Pacific": the name that the zone has today; "" if it was never
// renamed. Debian and Ubuntu keep the old ones in a package of its own (tzdata-legacy), which few
// have.
std::string_view present_name_of_zone(std::string_view name);

class Timetable {
 public:
  // Without `read` UTC is the only zone.
  Timetable(ReadZone read, Log& log) : read_(std::move(read)), log_(log) {}

  // Empty, or what is wrong with the name of a time zone.
  std::string wrong_with(const std::string& zone);
  // As jobs::Core wants it. Nothing where the zone or the cron cannot be read any more.
  std::optional<WallTime> next(const jobs::Schedule& schedule, WallTime after);
  // Zones are read anew: governments change them, and administrators update them.
  void forget() { zones_.clear(); }

 private:
  const Result<jobs::Zone>& find(const std::string& name);
  Result<jobs::Zone> look_up(const std::string& name) const;

  const ReadZone read_;
  Log& log_;
  std::map<std::string, Result<jobs::Zone>> zones_;
};

}  // namespace synod::services
