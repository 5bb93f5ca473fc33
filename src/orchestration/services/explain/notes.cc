#include "orchestration/services/explain/notes.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "platform/base/text/strings.h"

namespace synod::services {
namespace {

using Json = json::Value;

constexpr std::uint64_t numbers_per_ms = 1000;  // as the masters count theirs
// Of one question; whoever looks for a rare word asks on.
constexpr std::size_t notes_looked_at_max = 10'000;
// Apps that are gone and still have their notes, about.
constexpr std::size_t forgotten_late_max = 100;

bool has_text(const std::string& text, const std::string& wanted) {
  return std::search(text.begin(), text.end(), wanted.begin(), wanted.end(),
                     [](char a, char b) { return text::to_lower(a) == b; }) != text.end();
}

std::string name_of_noted(const core::Note& note) {
  return note.index == 0 ? note.app : note.app + "." + std::to_string(note.index);
}

}  // namespace

void Notes::add(const core::Note& note, std::int64_t at_ms) {
  const std::uint64_t last = all_.empty() ? 0 : all_.rbegin()->first;
  const std::uint64_t number =
      std::max(last + 1, static_cast<std::uint64_t>(at_ms) * numbers_per_ms);
  all_.emplace_hint(all_.end(), number, KeptNote{number, at_ms, note});
  std::deque<std::uint64_t>& of_app = of_apps_[note.app];
  of_app.push_back(number);
  if (of_app.size() > notes_per_app_max) {
    all_.erase(of_app.front());
    of_app.pop_front();
  }
  if (all_.size() > notes_max) {  // the oldest of all is the oldest of its app
    const auto of_oldest = of_apps_.find(all_.begin()->second.note.app);
    of_oldest->second.pop_front();
    if (of_oldest->second.empty()) {
      of_apps_.erase(of_oldest);
    }
    all_.erase(all_.begin());
  }
}

void Notes::forget(const std::string& app) {
  const auto of_app = of_apps_.extract(app);
  if (of_app.empty()) {
    return;
  }
  for (const std::uint64_t number : of_app.mapped()) {
    all_.erase(number);
  }
}

void Notes::forget_unless(std::size_t apps,
                          const std::function<bool(const std::string& app)>& is_there) {
  if (of_apps_.size() <= 2 * apps + forgotten_late_max) {
    return;
  }
  std::vector<std::string> gone;
  for (const auto& [app, numbers] : of_apps_) {
    if (!is_there(app)) {
      gone.push_back(app);
    }
  }
  for (const std::string& app : gone) {
    forget(app);
  }
}

std::vector<const KeptNote*> Notes::of(const std::string& app) const {
  std::vector<const KeptNote*> notes;
  if (const auto of_app = of_apps_.find(app); of_app != of_apps_.end()) {
    for (const std::uint64_t number : of_app->second) {
      notes.push_back(&all_.at(number));
    }
  }
  return notes;
}

std::string Notes::consequence_of(const KeptNote& note) const {
  if (note.note.kind != "ended") {
    return "";
  }
  const std::deque<std::uint64_t>& of_app = of_apps_.at(note.note.app);
  const auto next = std::upper_bound(of_app.begin(), of_app.end(), note.number);
  if (next == of_app.end()) {
    return "";
  }
  const core::Note& then = all_.at(*next).note;
  return then.index == note.note.index && then.kind == "restarting" ? then.text : "";
}

bool is_event(const KeptNote& note) {
  return note.note.kind != "restarting" &&  // told with the end that it follows
         !note.note.app.starts_with(core::run_prefix);
}

Json event_of(const KeptNote& note, const std::string& consequence) {
  const std::string name = name_of_noted(note.note);
  return Json::object(
      {{"number", note.number},
       {"at_ms", note.at_ms},
       {"half", "apps"},
       {"kind", note.note.kind},
       {"text", name + ": " + note.note.text},
       {"consequence", consequence},
       {"subject", Json::object({{"kind", "app"}, {"id", note.note.app}, {"name", name}})}});
}

Json past_events(const Notes& notes, const PastQuery& query) {
  Json found = Json::array();
  std::uint64_t next = 0;
  std::size_t looked_at = 0;
  const auto& all = notes.all();
  const auto end = query.before == 0 ? all.end() : all.lower_bound(query.before);
  for (auto it = std::make_reverse_iterator(end); it != all.rend(); ++it) {
    if (found.items().size() == query.limit || ++looked_at > notes_looked_at_max) {
      next = it->first + 1;  // this one is the first of the following page
      break;
    }
    const KeptNote& note = it->second;
    if (!is_event(note)) {
      continue;
    }
    const std::string consequence = notes.consequence_of(note);
    if (query.text.empty() || has_text(name_of_noted(note.note), query.text) ||
        has_text(note.note.kind, query.text) || has_text(note.note.text, query.text) ||
        has_text(consequence, query.text)) {
      found.push(event_of(note, consequence));
    }
  }
  return Json::object({{"events", found}, {"next", next}});
}

}  // namespace synod::services
