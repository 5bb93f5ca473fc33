#include "orchestration/mesos/duration.h"

#include <charconv>

namespace synod::mesos {

Result<Duration> parse_duration(const std::string& text) {
  double number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  if (error != std::errc() || number < 0) {
    return Error{ErrorCode::invalid_argument, "not a duration: \"" + text + "\""};
  }
  const std::string unit(rest, end);
  struct Unit {
    const char* name;
    double nanos;
  };
  for (const Unit& known :
       {Unit{"ns", 1}, Unit{"us", 1e3}, Unit{"ms", 1e6}, Unit{"secs", 1e9}, Unit{"mins", 60e9},
        Unit{"hrs", 3600e9}, Unit{"days", 86400e9}, Unit{"weeks", 604800e9}}) {
    if (unit == known.name) {
      return Duration::nanos(static_cast<std::int64_t>(number * known.nanos));
    }
  }
  return Error{ErrorCode::invalid_argument, "not a duration: \"" + text + "\""};
}

}  // namespace synod::mesos
