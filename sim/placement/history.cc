#include "sim/placement/history.h"

#include <fmt/format.h>

#include <algorithm>

namespace synod::sim::placement {

Revision App::at(Instant when) const {
  Revision current;
  for (const Revision& revision : revisions) {
    current = revision.asked <= when ? revision : current;
  }
  return current;
}

std::vector<const Run*> History::active(const std::string& app, Instant when) const {
  std::vector<const Run*> found;
  for (const Run& run : runs) {
    if (run.app == app && run.is_active(when)) {
      found.push_back(&run);
    }
  }
  return found;
}

std::string History::home(const std::string& app, int instance) const {
  const auto first = std::ranges::find_if(
      runs, [&](const Run& run) { return run.app == app && run.instance == instance; });
  return first == runs.end() ? "" : first->node;
}

Instant History::last_change() const {
  Instant last;
  for (const Run& run : runs) {
    last = std::max({last, run.began, run.ready.value_or(last), run.stopped.value_or(last),
                     run.ended.value_or(last)});
  }
  return last;
}

std::string show(const Run& run) {
  std::string text = fmt::format("{} #{} on {}:{} from {} ms", run.app, run.instance, run.node,
                                 run.port, run.began.millis());
  if (run.stopped) {
    text += fmt::format(", stopped at {} ms", run.stopped->millis());
  }
  if (run.ended) {
    text += fmt::format(", {} at {} ms", run.lost_power ? "lost" : "ended", run.ended->millis());
  }
  return text;
}

}  // namespace synod::sim::placement
