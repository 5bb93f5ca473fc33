// What happened, for people: of which half, about whom, and what followed from it.
//
// Format   docs/formats/console.md, /synod/v1/history.
// Threads  plain functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "orchestration/master/model/messages.h"
#include "orchestration/master/views/overview.h"
#include "platform/json/value.h"

namespace synod::master {

struct PastEvent {
  std::uint64_t number = 0;  // by time: grows from one to the next
  std::int64_t at_ms = 0;
  std::string half = "resources";  // or coordination, apps
  std::string kind;
  std::string subject_kind = {};  // agent, framework, master, coordinator; "": nobody
  std::string subject_id = {};
  std::string subject_name = {};
  std::string text = {};
  std::string consequence = {};
};
std::string to_json(const PastEvent& event);

// Of the registry's happenings, the oldest first.
std::vector<PastEvent> events_of(const Picture& picture, const Names& names);

// What is asked of the history.
struct HistoryQuery {
  std::string text;          // somewhere in the event, in any case; "": all
  std::string half;          // "": all
  std::uint64_t before = 0;  // events below this number; 0: all
  std::size_t limit = 100;
};
// The newest that fit, newest first. `others` are those of the scheduler of apps, as it answers the
// same question.
std::string history_page(const std::vector<PastEvent>& events, const HistoryQuery& query,
                         const json::Value& others);

}  // namespace synod::master
