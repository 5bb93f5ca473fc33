#include "network/names/streams.h"

#include <algorithm>
#include <utility>

#include "network/names/core/route_labels.h"
#include "network/names/table_json.h"
#include "platform/base/text/strings.h"

namespace synod::names {
namespace {

// More waits until the reader has taken it.
constexpr std::size_t ahead_bytes_max = 256 << 10;
// About what one event of the table holds.
constexpr std::size_t event_bytes = 32 << 10;
// A reader that hears nothing for three of them may think that we are gone.
constexpr Duration beat_interval = Duration::seconds(5);
// So many readers hear it in one step.
constexpr std::size_t beats_at_once = 250;
// A write for each change and reader would block the loop of a large cluster for seconds. With more
// readers than this, changes are gathered for a time that is several times as long as their writes.
constexpr std::size_t told_at_once_max = 16;
constexpr Duration gathering_per_reader = Duration::micros(200);
// Nor is a large change, or the whole table, written to all of them in one step.
constexpr std::size_t turn_bytes_max = 1 << 20;

std::shared_ptr<const std::string> event_of(const std::string& name, const std::string& data) {
  return std::make_shared<const std::string>("event: " + name + "\ndata: " + data + "\n\n");
}

// "web.shop" of "shop/web", "h1.agent" of "@agent/h1".
std::string name_of_row(std::string_view row) {
  return core::dotted_name(row.substr(core::is_other(row) ? 1 : 0));
}

}  // namespace

bool asks_for_others(const http::Request& request) {
  const auto it = request.query.find("others");
  return it != request.query.end() && it->second == "true";
}

Streams::Streams(ports::Lane& lane, Directory& directory) : lane_(lane), directory_(directory) {
  directory_.add(*this);
}

Streams::~Streams() {
  directory_.remove(*this);
  lane_.cancel(beat_);
}

std::size_t Streams::flush(Reader& reader) {
  std::string all;
  for (const Text& event : std::exchange(reader.unsent, {})) {
    all += *event;
  }
  if (!all.empty()) {
    reader.stream->write_record(all);
  }
  return all.size();
}

std::size_t Streams::write(Reader& reader, const char* event, const std::string& data) {
  reader.unsent.push_back(event_of(event, data));
  return flush(reader);
}

void Streams::write_change(std::uint64_t number, const Text& event) {
  readers_.at(number).unsent.push_back(event);
  serve(number, gathering_per_reader * std::min<std::int64_t>(std::ssize(readers_), beats_at_once));
}

void Streams::serve(std::uint64_t number, Duration delay) {
  Reader& reader = readers_.at(number);
  if (readers_.size() <= told_at_once_max) {
    flush(reader);
    go_on(reader);
  } else if (!std::exchange(reader.is_queued, true)) {
    if (queued_.empty()) {
      lane_.after(delay, scope_.wrap([this] { serve_queued(); }));
    }
    queued_.push_back(number);
  }
}

void Streams::serve_queued() {
  std::size_t served = 0;
  for (std::size_t bytes = 0; served < beats_at_once && bytes < turn_bytes_max && !queued_.empty();
       ++served) {
    if (const auto it = readers_.find(queued_.front()); it != readers_.end()) {
      it->second.is_queued = false;
      bytes += flush(it->second);
      bytes += go_on(it->second);
    }
    queued_.pop_front();
  }
  if (!queued_.empty()) {
    lane_.after(gathering_per_reader * static_cast<std::int64_t>(served),
                scope_.wrap([this] { serve_queued(); }));
  }
}

bool Streams::sees(const Reader& reader, const std::string& app) const {
  if (core::is_other(app) && !reader.sees_others) {
    return false;
  }
  return !reader.pass || reader.pass->at(lane_.wall().millis).may(access::Right::see, "/" + app);
}

std::uint64_t Streams::open(http::Responder responder) {
  http::Response head;
  head.headers = {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-store"}};
  const std::uint64_t number = ++readers_made_;
  Reader& reader = readers_[number];
  reader.stream = responder.stream(std::move(head));
  reader.stream->on_closed(scope_.wrap([this, number] { close(number); }));
  reader.stream->on_drained(scope_.wrap([this, number] {
    if (const auto it = readers_.find(number); it != readers_.end() && !it->second.is_complete) {
      serve(number);
    }
  }));
  if (beat_ == ports::TimerId()) {
    beat_ = lane_.after(beat_interval, scope_.wrap([this] { beat(); }));
  }
  return number;
}

void Streams::close(std::uint64_t number) {
  const auto reader = readers_.extract(number);
  of_whole_.erase(number);
  if (!reader || !reader.mapped().only) {
    return;
  }
  for (const std::string& name : *reader.mapped().only) {
    const auto it = by_name_.find(name);
    if (it->second.erase(number); it->second.empty()) {
      by_name_.erase(it);
    }
  }
}

void Streams::follow(const http::Request& request, http::Responder responder, bool sees_all) {
  const std::uint64_t number = open(std::move(responder));
  of_whole_.insert(number);
  Reader& reader = readers_[number];
  reader.sees_others = asks_for_others(request);
  if (!sees_all && !request.pass.may_everywhere(access::Right::see)) {
    reader.pass = request.pass;
  }
  const auto since = request.query.find("since");
  const auto cluster = request.query.find("cluster");
  const bool resumes = since != request.query.end() && cluster != request.query.end() &&
                       cluster->second == directory_.cluster();
  begin(number, resumes ? core::version_of(since->second) : core::Version());
}

void Streams::follow_only(http::Responder responder, NameSet names) {
  // Who asks for an instance hears of its app: changes are told by the names of apps.
  for (const std::string& name : NameSet(names)) {
    for (const core::Row* row : directory_.table().called(name)) {
      names.insert(name_of_row(row->app.name));
    }
  }
  const std::uint64_t number = open(std::move(responder));
  for (const std::string& name : names) {
    by_name_[name].insert(number);
  }
  Reader& reader = readers_[number];
  reader.only = std::move(names);
  follow_backends(number);
  begin(number);
}

// A rule must never arrive before its backends. They may be called directly, and have rules too.
void Streams::follow_backends(std::uint64_t number) {
  std::optional<NameSet>& only = readers_.at(number).only;
  if (!only) {
    return;
  }
  std::vector<std::string> names(only->begin(), only->end());
  for (std::size_t i = 0; i < names.size(); ++i) {
    const core::Row* row = directory_.table().find_dotted(names[i]);
    if (row == nullptr || !row->app.labels.contains(core::backends_label)) {
      continue;
    }
    for (const std::string_view app : text::fields(row->app.labels.at(core::backends_label), ",")) {
      if (only->insert(core::dotted_name(app)).second) {
        by_name_[names.emplace_back(core::dotted_name(app))].insert(number);
      }
    }
  }
}

void Streams::begin(std::uint64_t number, core::Version since) {
  Reader& reader = readers_.at(number);
  reader.unsent.clear();  // the new table has them
  reader.since = since;
  reader.told_to.clear();
  reader.is_complete = false;
  write(reader, "table",
        json::to_string(json::Value::object({{"version", to_string(directory_.table().version())},
                                             {"cluster", directory_.cluster()}})));
  if (reader.only) {
    begin_only(reader);
  } else {
    serve(number);
  }
}

// All at once: they are few, and so no change can come between.
void Streams::begin_only(Reader& reader) {
  json::Writer out;
  out.begin_object().key("apps").begin_array();
  std::set<std::string_view> told;
  for (const std::string& name : *reader.only) {
    for (const core::Row* row : directory_.table().called(name)) {
      if (told.insert(row->app.name).second) {
        append_row(out, *row);
      }
    }
  }
  write(reader, "apps", out.end_array().end_object().take());
  complete(reader);
}

void Streams::complete(Reader& reader) {
  reader.is_complete = true;
  write(
      reader, "complete",
      json::to_string(json::Value::object({{"version", to_string(directory_.table().version())}})));
}

std::size_t Streams::go_on(Reader& reader) {
  std::size_t bytes = 0;
  const core::Rows& rows = directory_.table().rows();
  while (!reader.is_complete && reader.stream->is_open() &&
         reader.stream->buffered() < ahead_bytes_max) {
    json::Writer out;
    out.begin_object().key("apps").begin_array();
    auto next = rows.upper_bound(reader.told_to);
    for (; next != rows.end() && out.size() < event_bytes; ++next) {
      reader.told_to = next->first;
      const core::Row& row = next->second;
      if (!sees(reader, next->first)) {
        continue;
      }
      if (row.changed != core::Version() && row.changed <= reader.since) {
        out.begin_object().field("same", "/" + next->first);
        out.field("changed", to_string(row.changed)).end_object();
      } else {
        append_row(out, row);
      }
    }
    bytes += write(reader, "apps", out.end_array().end_object().take());
    if (next == rows.end()) {
      complete(reader);
    }
  }
  return bytes;
}

void Streams::on_change(const core::Change& change) {
  tell_whole(change);
  tell_by_name(change);
}

void Streams::tell_by_name(const core::Change& change) {
  std::map<std::uint64_t, std::vector<std::size_t>> parts;  // of the change, for each reader
  std::set<std::uint64_t> anew;
  for (std::size_t i = 0; i < change.apps.size() && !by_name_.empty(); ++i) {
    const core::AppChange& one = change.apps[i];
    const std::string name = name_of_row(one.name);
    const auto readers = by_name_.find(name);
    if (readers == by_name_.end()) {
      continue;
    }
    // "a.b" and "b/a" have the same name, and readers know of the first alone.
    const core::Row* const first = directory_.table().find_dotted(name);
    if ((!core::is_other(one.name) && first != nullptr && first->app.name != one.name) ||
        (one.app && one.app->labels.contains(core::backends_label))) {
      anew.insert(readers->second.begin(), readers->second.end());
    }
    for (const std::uint64_t number : readers->second) {
      parts[number].push_back(i);
    }
  }
  std::map<std::vector<std::size_t>, Text> texts;  // each is made once
  for (const auto& [number, part] : parts) {
    if (anew.contains(number)) {
      follow_backends(number);
      begin(number);
      continue;
    }
    Text& text = texts[part];
    if (text == nullptr) {
      core::Change seen{change.to, {}};
      for (const std::size_t i : part) {
        seen.apps.push_back(change.apps[i]);
      }
      text = event_of("change", change_text(seen));
    }
    write_change(number, text);
  }
}

void Streams::tell_whole(const core::Change& change) {
  Text whole;  // made once for all who see everything
  const bool has_others =
      std::any_of(change.apps.begin(), change.apps.end(),
                  [](const core::AppChange& one) { return core::is_other(one.name); });
  for (const std::uint64_t number : of_whole_) {
    Reader& reader = readers_.at(number);
    if (reader.is_complete && !reader.pass && (reader.sees_others || !has_others)) {
      whole = whole == nullptr ? event_of("change", change_text(change)) : whole;
      write_change(number, whole);
      continue;
    }
    core::Change seen{change.to, {}};
    for (const core::AppChange& one : change.apps) {
      if ((reader.is_complete || one.name <= reader.told_to) && sees(reader, one.name)) {
        seen.apps.push_back(one);
      }
    }
    if (!seen.apps.empty()) {
      write_change(number, event_of("change", change_text(seen)));
    }
  }
}

void Streams::on_replaced() {
  for (auto& [number, reader] : readers_) {
    follow_backends(number);
    begin(number);
  }
}

void Streams::judge_again(const std::function<access::Pass(const access::Who&)>& pass_of) {
  for (auto& [number, reader] : readers_) {
    if (reader.pass) {
      reader.pass = pass_of(reader.pass->who());
      begin(number);  // they may see more now, or less
    }
  }
}

void Streams::beat() {
  beat_ = {};
  auto next = readers_.upper_bound(beaten_to_);
  for (std::size_t beats = 0; next != readers_.end() && beats < beats_at_once; ++next, ++beats) {
    next->second.stream->write_record(":\n\n");
    beaten_to_ = next->first;
  }
  const bool is_through = next == readers_.end();
  beaten_to_ = is_through ? 0 : beaten_to_;
  if (!readers_.empty()) {
    beat_ = lane_.after(is_through ? beat_interval : Duration::millis(1),
                        scope_.wrap([this] { beat(); }));
  }
}

}  // namespace synod::names
