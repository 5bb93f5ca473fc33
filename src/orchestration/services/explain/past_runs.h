// What ran in each place of an app before: how the last tasks ended and what they said, so that one
// that crashes tells its last words also while its successor runs. A new leading scheduler begins
// with none: what is not known is not told.
//
// Threads  plain, of one Lane.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

namespace synod::services {

struct PastRun {
  std::uint64_t number = 0;  // of its place, from 1
  std::string task_id;
  std::string agent_id;
  std::string agent_name;
  std::uint64_t version = 0;    // of the app
  std::int64_t started_ms = 0;  // 0: it never ran
  std::int64_t ended_ms = 0;
  bool failed = false;     // else it was ended on purpose, or had done its work
  std::string how;         // "exit status 3"
  std::string last_lines;  // one below the other, if it failed
};

class PastRuns {
 public:
  static constexpr std::size_t of_place_max = 14;
  // Of all places together: beyond, each keeps its last one alone.
  static constexpr std::size_t all_max = 50'000;

  using Place = std::pair<std::string, std::uint32_t>;  // app and place

  // `before`: how many runs the place is known to have had; the number is raised to fit.
  void add(Place place, std::uint64_t before, PastRun run);
  void forget(const std::string& app);

  // Oldest first; empty if none is known.
  const std::deque<PastRun>& of(const Place& place) const;
  // The last that failed; nullptr if none is known.
  const PastRun* last_failure(const Place& place) const;

 private:
  std::map<Place, std::deque<PastRun>> runs_;
  std::size_t count_ = 0;
};

}  // namespace synod::services
