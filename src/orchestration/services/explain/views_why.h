// Why an app or one of its instances is not as it is wanted: the one source for the page, for
// `synod explain` and for /v2/queue.
//
// Format   docs/formats/console.md, "Why".
// Threads  plain functions of the core's state and of what was heard beside it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"
#include "orchestration/services/explain/diagnoses.h"
#include "orchestration/services/explain/fares.h"
#include "orchestration/services/explain/past_runs.h"
#include "platform/json/value.h"

namespace synod::services {

struct Link {
  std::string kind;  // app, task, agent
  std::string id;
  std::string name;
};

struct Why {
  std::string kind;
  bool is_bad = true;           // else it is on its way
  std::string text;             // to be read after "because"; no final stop
  std::string next;             // what comes by itself, or would help; may be empty
  std::int64_t next_at_ms = 0;  // when; 0: not known
  std::vector<Link> links = {};
  std::string last_line = {};  // that a failed task printed; never part of `text`
  bool is_from_dry_run = false;
};
// null if there is none. Its text has no output of a task.
json::Value to_json(const std::optional<Why>& why);
// For a caller who may read logs: appends the task's last line to the text of every member "why".
// The text without it stays in "summary", for masters that pass it on to other callers.
json::Value with_output(const json::Value& told);

using core::Need;
using core::need_of;

// What the leading master says of room for it.
struct RoomFor {
  bool is_somewhere = false;  // an agent has it free
  std::string text;           // how many have it, or what is short
  std::string advice;         // what would fit, and who is excluded; may be empty
};

// What the last task of a place was heard to say and the core does not keep.
struct Heard {
  std::string task_id;
  std::string health;  // the last answer of its checks, in words
  std::int64_t health_at_ms = 0;
};

struct Surroundings {
  std::map<Need, RoomFor> rooms = {};
  std::map<std::pair<std::string, std::uint32_t>, Heard> heard = {};  // by app and index
  PastRuns runs = {};
  Fares fares = {};
  bool subscribed = true;          // a master takes the scheduler's calls
  std::int64_t wall_ahead_ms = 0;  // of the Lane's clock
  Diagnoses* diagnoses = nullptr;
  Instant now = {};
  const core::Machines* machines = nullptr;  // on which starts have failed of late
  const core::Core* scheduler = nullptr;     // for its volume catalog
  // Why a run waits for its folder's quota; "": it does not.
  std::function<std::string(const core::Core::Entry&)> waits_for_quota = {};
  std::function<bool(const core::Core::Entry&)> is_room_kept_from = {};

  // The names of those that the app is tried on only where nothing else has room.
  std::vector<std::string> avoided_by(const std::string& app) const;
  std::int64_t wall_of(Instant at) const { return at.millis() + wall_ahead_ms; }
  // Set while an answer is made for one caller: whether they may see this app or job.
  std::function<bool(const std::string&)> sees = {};
  std::string store_trouble = {};  // why no record can be written; empty: they can
};

std::optional<Why> why_of(const core::Core::Entry& entry, const core::Instance& instance,
                          const Surroundings& around);
// That of its worst instance, or of the change under way.
std::optional<Why> why_of(const core::Core::Entry& entry, const Surroundings& around);

// Null if nothing was heard of its present task.
const Heard* heard_of(const core::Core::Entry& entry, const core::Instance& instance,
                      const Surroundings& around);
PastRuns::Place place_in(const core::Core::Entry& entry, const core::Instance& instance);
// "web.3", whatever runs beside it while a change is rolled out.
std::string name_of(const core::Core::Entry& entry, const core::Instance& instance);

// Of an app that lacks instances while nothing can be stored: no task starts before its record is.
std::optional<core::Cause> not_stored(const core::Core::Entry& entry, const Surroundings& around);

}  // namespace synod::services
