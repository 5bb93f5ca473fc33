#include "orchestration/master/views/history.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>

#include "orchestration/master/views/overview_rows.h"
#include "platform/base/text/strings.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

constexpr std::uint64_t events_per_ms = 1000;

std::string span_text(std::int64_t millis) {
  constexpr std::int64_t second = 1000;
  return millis < 10 * second    ? fmt::format("{} ms", millis)
         : millis < 600 * second ? fmt::format("{} s", millis / second)
                                 : fmt::format("{} min", millis / (60 * second));
}

// Happenings are kept as words, whose first ones name whom they are about.
void find_subject(PastEvent& event, const std::map<std::string, std::string>& agents,
                  const std::map<std::string, std::string>& frameworks, const Names& names) {
  const auto word = [&event](std::size_t begin) {
    return event.text.substr(begin, event.text.find_first_of(" ,", begin) - begin);
  };
  const std::map<std::string, std::string>* known = &names;
  for (const auto& [kind, ids] : {std::pair("agent", &agents), std::pair("framework", &frameworks),
                                  std::pair("coordinator", &names)}) {
    const std::string begin = std::string(kind) + " ";
    if (event.text.starts_with(begin)) {
      event.subject_kind = kind;
      event.subject_id = word(begin.size());
      known = ids;
    }
  }
  if (event.kind == "master_elected") {
    event.subject_kind = "master";
    event.subject_id = word(0);
  }
  for (const auto& [address, name] : names) {  // the leader before
    const std::string after = ", after " + address + " ";
    if (const std::size_t at = event.text.find(after); at != std::string::npos) {
      event.text.replace(at, after.size(), ", after " + name + " ");
    }
  }
  const auto name = known->find(event.subject_id);
  event.subject_name = name == known->end() ? event.subject_id : name->second;
  if (!event.subject_id.empty()) {
    event.text.replace(event.text.find(event.subject_id), event.subject_id.size(),
                       event.subject_name);
  }
}

std::string of_failover(const Failover& failover) {
  std::string text;
  if (failover.elected) {
    text = "it was elected after " + span_text(failover.elected->millis());
  }
  if (failover.agents_back) {
    text += fmt::format("{}{} of {} agents were back after {}", text.empty() ? "" : "; ",
                        failover.back, failover.agents, span_text(failover.agents_back->millis()));
  }
  return text;
}

// What followed: somebody came back.
std::string what_followed(const std::vector<PastEvent>& events, std::size_t at) {
  const PastEvent& event = events[at];
  const std::string end = event.kind == "agent_unreachable"  ? "agent_registered"
                          : event.kind == "coordinator_lost" ? "coordinator_back"
                                                             : "";
  for (std::size_t i = end.empty() ? events.size() : at + 1; i < events.size(); ++i) {
    if (events[i].kind == end && events[i].subject_id == event.subject_id) {
      return "it came back after " + span_text(events[i].at_ms - event.at_ms);
    }
  }
  return "";
}

bool fits(const PastEvent& event, const HistoryQuery& query) {
  return (query.half.empty() || event.half == query.half) &&
         (query.before == 0 || event.number < query.before) &&
         (query.text.empty() || text::to_lower(event.kind + "\n" + event.subject_id + "\n" +
                                               event.text + "\n" + event.consequence)
                                    .contains(text::to_lower(query.text)));
}

}  // namespace

std::string to_json(const PastEvent& event) {
  json::Writer out;
  out.begin_object()
      .field("number", event.number)
      .field("at_ms", event.at_ms)
      .field("half", event.half)
      .field("kind", event.kind)
      .field("text", event.text)
      .field("consequence", event.consequence)
      .key("subject");
  if (event.subject_kind.empty()) {
    out.null();
  } else {
    out.begin_object()
        .field("kind", event.subject_kind)
        .field("id", event.subject_id)
        .field("name", event.subject_name)
        .end_object();
  }
  return out.end_object().take();
}

std::vector<PastEvent> events_of(const Picture& picture, const Names& names) {
  std::map<std::string, std::string> agents;
  std::map<std::string, std::string> frameworks;
  for (const auto& agent : picture.view->agents) {
    agents[agent->id.value] = name_of(*agent);
  }
  for (const core::LostAgentRecord& lost : picture.view->unreachable) {
    if (!lost.name.empty()) {
      agents[lost.id.value] = lost.name;
    }
  }
  for (const auto& framework : picture.view->frameworks) {
    frameworks[framework->id.value] = framework->info.name;
  }
  std::vector<PastEvent> events;
  std::uint64_t last = 0;
  for (const Happening& happening : picture.happenings) {
    PastEvent event;
    event.at_ms = happening.at.millis;
    event.number = std::max(static_cast<std::uint64_t>(event.at_ms) * events_per_ms, last + 1);
    last = event.number;
    event.kind = happening.kind;
    event.text = happening.text;
    if (event.kind.starts_with("coordinator")) {
      event.half = "coordination";
    }
    find_subject(event, agents, frameworks, names);
    events.push_back(std::move(event));
  }
  for (std::size_t i = 0; i < events.size(); ++i) {
    events[i].consequence = what_followed(events, i);
  }
  const auto elected = std::find_if(events.rbegin(), events.rend(),
                                    [](const PastEvent& e) { return e.kind == "master_elected"; });
  if (elected != events.rend() && picture.failover) {
    elected->consequence = of_failover(*picture.failover);
  }
  return events;
}

std::string history_page(const std::vector<PastEvent>& events, const HistoryQuery& query,
                         const json::Value& others) {
  std::map<std::uint64_t, std::string, std::greater<>> found;
  for (const PastEvent& event : events) {
    if (fits(event, query)) {
      found.emplace(event.number, to_json(event));
    }
  }
  for (const json::Value& event : others["events"].items()) {
    found.emplace(event["number"].as_unsigned(), json::to_string(event));
  }
  // Below it the scheduler has looked at nothing yet: ours wait with what may stand between them.
  const std::uint64_t looked_to = others["next"].as_unsigned();
  json::Writer out;
  out.begin_object().key("events").begin_array();
  std::size_t told = 0;
  std::uint64_t last = 0;
  std::uint64_t next = looked_to;
  for (const auto& [number, text] : found) {
    if (number < looked_to) {
      break;
    }
    if (told++ == query.limit) {
      next = last;
      break;
    }
    out.raw(text);
    last = number;
  }
  return out.end_array().field("next", next).end_object().take();
}

}  // namespace synod::master
