#include "server/config/build_info.h"

#include <fmt/format.h>

#include <chrono>

namespace synod::cli {

std::string zookeeper_version(const BuildInfo& built) {
  const std::chrono::sys_seconds at{std::chrono::seconds(built.built_at_s)};
  const auto day = std::chrono::floor<std::chrono::days>(at);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss time(at - day);
  // The older of ZooKeeper's two forms of a date: go-zookeeper's FLWSrvr reads no other.
  return fmt::format("3.10.0-synod-{}-{}, built on {:02}/{:02}/{:04} {:02}:{:02} UTC",
                     built.version, built.commit, static_cast<unsigned>(date.month()),
                     static_cast<unsigned>(date.day()), static_cast<int>(date.year()),
                     time.hours().count(), time.minutes().count());
}

}  // namespace synod::cli
