#include "orchestration/services/explain/notes.h"

#include <algorithm>

#include "orchestration/services/core/names.h"
#include "platform/base/checksum.h"
#include "platform/base/text/strings.h"
#include "platform/http/printable.h"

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

std::string subject_key(const KeptNote& kept) {
  return kept.subject == "app" ? kept.note.app : kept.subject + ":/" + kept.note.app;
}

std::string namespace_of_note(const KeptNote& kept) {
  const std::size_t slash = kept.note.app.find('/');
  return slash == std::string::npos ? "" : kept.note.app.substr(0, slash);
}

std::size_t shard_of(const std::string& key) { return crc32c(0, key) % Notes::shards; }

}  // namespace

void Notes::add(const core::Note& note, std::int64_t at_ms) { append({0, at_ms, note}); }

void Notes::reconstruct(const core::Note& note, std::int64_t at_ms) {
  if (KeptNote kept{0, at_ms, note, "app", true}; twin_of(kept) == nullptr) {
    append(std::move(kept));
  }
}

void Notes::add_about(const std::string& subject, const std::string& path, const std::string& kind,
                      const std::string& text, std::int64_t at_ms) {
  append({0, at_ms, {path.substr(1), 0, kind, text, "", ""}, subject});
}

const KeptNote* Notes::twin_of(const KeptNote& kept) const {
  constexpr std::int64_t skew_ms = 1000;
  for (const KeptNote* one : of(subject_key(kept))) {
    if ((one->is_reconstructed || kept.is_reconstructed) && one->note.kind == kept.note.kind &&
        one->note.task_id == kept.note.task_id &&
        (!kept.note.task_id.empty() || std::abs(one->at_ms - kept.at_ms) < skew_ms)) {
      return one;
    }
  }
  return nullptr;
}

void Notes::append(KeptNote kept) {
  const std::uint64_t last = all_.empty() ? 0 : all_.rbegin()->first;
  kept.number = std::max(last + 1, static_cast<std::uint64_t>(kept.at_ms) * numbers_per_ms);
  if (!kept.is_reconstructed && !kept.note.app.starts_with(core::run_prefix)) {
    changed_.insert(shard_of(subject_key(kept)));
  }
  insert(kept);
}

void Notes::insert(const KeptNote& kept) {
  if (!all_.emplace(kept.number, kept).second) {
    return;
  }
  of_namespaces_[namespace_of_note(kept)].insert(kept.number);
  std::deque<std::uint64_t>& of_app = of_apps_[subject_key(kept)];
  of_app.insert(std::ranges::upper_bound(of_app, kept.number), kept.number);
  if (of_app.size() > notes_per_app_max) {
    erase(of_app.front());
  }
  if (all_.size() > notes_max) {
    const auto largest = std::ranges::max_element(
        of_namespaces_, {}, [](const auto& one) { return one.second.size(); });
    erase(*largest->second.begin());
  }
}

void Notes::erase(std::uint64_t number) {
  const auto kept = all_.extract(number);
  const auto of_app = of_apps_.find(subject_key(kept.mapped()));
  of_app->second.erase(std::ranges::find(of_app->second, number));
  if (of_app->second.empty()) {
    of_apps_.erase(of_app);
  }
  const auto of_namespace = of_namespaces_.find(namespace_of_note(kept.mapped()));
  of_namespace->second.erase(number);
  if (of_namespace->second.empty()) {
    of_namespaces_.erase(of_namespace);
  }
}

void Notes::forget(const std::string& app) {
  for (const KeptNote* kept : of(app)) {
    erase(kept->number);
  }
}

std::string Notes::encode(std::size_t shard) const {
  constexpr std::size_t text_size_max = 500;
  using Ranked = std::pair<std::size_t, const KeptNote*>;
  const auto by_turn = [](const Ranked& one) { return std::pair(one.first, ~one.second->number); };
  std::vector<Ranked> ranked;
  for (const auto& [key, numbers] : of_apps_) {
    if (shard_of(key) == shard && !key.starts_with(core::run_prefix)) {
      for (std::size_t i = 0; i < numbers.size(); ++i) {
        ranked.emplace_back(numbers.size() - i, &all_.at(numbers[i]));
      }
    }
  }
  std::ranges::sort(ranked, {}, by_turn);
  std::map<std::string, std::size_t> turns;
  for (auto& [turn, kept] : ranked) {
    turn = turns[namespace_of_note(*kept)]++;
  }
  std::ranges::sort(ranked, {}, by_turn);
  std::string text = R"({"format":1,"events":[)";
  for (const auto& [turn, kept] : ranked) {
    const core::Note& note = kept->note;
    const std::string row = json::to_string(Json::Array{
        kept->number, kept->at_ms, kept->subject, note.app, note.index, note.kind,
        note.text.size() > text_size_max ? http::printable(note.text, text_size_max) : note.text,
        note.task_id, note.agent_id});
    if (text.size() + row.size() + 3 > shard_size_max) {
      break;
    }
    text.append(text.back() == '[' ? "" : ",").append(row);
  }
  return text + "]}";
}

void Notes::merge(std::string_view encoded) {
  constexpr std::size_t fields = 9;
  const Json stored = json::parse(encoded).value_or({});
  for (const Json& event : stored["events"].items()) {
    const Json::Array& row = event.items();
    if (stored["format"].as_int() != 1 || row.size() < fields) {
      continue;
    }
    const auto text = [&row](std::size_t at) { return std::string(row[at].as_string()); };
    const KeptNote kept{
        row[0].as_unsigned(),
        row[1].as_int(),
        {text(3), static_cast<std::uint32_t>(row[4].as_int()), text(5), text(6), text(7), text(8)},
        text(2)};
    if (const KeptNote* twin = twin_of(kept)) {
      erase(twin->number);
    }
    if (const auto taken = all_.find(kept.number);
        taken != all_.end() && taken->second.is_reconstructed) {
      const KeptNote moved = taken->second;
      erase(kept.number);
      insert(kept);
      append(moved);
    }
    insert(kept);
  }
}

void Notes::forget_unless(std::size_t apps,
                          const std::function<bool(const std::string& app)>& is_there) {
  if (of_apps_.size() <= 2 * (apps + others_) + forgotten_late_max) {
    return;
  }
  std::vector<std::string> gone;
  others_ = 0;
  for (const auto& [app, numbers] : of_apps_) {
    if (all_.at(numbers.front()).subject != "app") {
      ++others_;
    } else if (!is_there(app)) {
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
  const std::deque<std::uint64_t>& of_app = of_apps_.at(subject_key(note));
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
       {"text", name.empty() ? note.note.text : name + ": " + note.note.text},
       {"consequence", consequence},
       {"subject", Json::object({{"kind", note.subject}, {"id", note.note.app}, {"name", name}})}});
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
