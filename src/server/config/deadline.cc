#include "server/config/deadline.h"

#include <fcntl.h>
#include <unistd.h>

namespace synod::cli {

Duration Slowness::stretch(Duration usual) const {
  constexpr std::int64_t usual_delay_ms_max = 250;
  const std::int64_t factor_max = is_ignored_ ? 1 : 8;
  return usual * std::clamp<std::int64_t>(longest_.millis() / usual_delay_ms_max, 1, factor_max);
}

void Slowness::measure_disk(const ports::Lane& clock) {
  if (is_ignored_) {
    return;
  }
  // A directory alone may have nothing to flush.
  const int file = ::open(data_directory_.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0) {
    return;
  }
  const Instant began = clock.now();
  if (::write(file, "", 1) == 1 && ::fsync(file) == 0) {
    note(clock.now() - began);
  }
  ::close(file);
}

bool Deadline::has_passed() {
  // Servers that are still starting on a slow disk cannot say so themselves.
  if (elapsed() >= slowness_.stretch(usual_) && !std::exchange(has_measured_, true)) {
    slowness_.measure_disk(clock_);
  }
  return elapsed() >= slowness_.stretch(usual_);
}

}  // namespace synod::cli
