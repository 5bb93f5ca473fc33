// What happened to apps and other objects: the last of each, and the last of all in their order.
//
// Threads  plain values.
// Memory   At most 100 notes of an app, and 50,000 in all. The largest namespace gives way.
// Format   docs/decisions/scheduler.md.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "orchestration/services/core/core.h"
#include "platform/json/value.h"

namespace synod::services {

struct KeptNote {
  // Grows from one to the next, also from leader to leader; as the masters count what they saw.
  std::uint64_t number = 0;
  std::int64_t at_ms = 0;
  core::Note note;
  std::string subject = "app";  // the kind of object at the path note.app
  bool is_reconstructed = false;
};

class Notes {
 public:
  static constexpr std::size_t shards = 32;
  static constexpr std::size_t shard_size_max = 32 << 10;

  void add(const core::Note& note, std::int64_t at_ms);
  // What a new leader infers. It yields to the original, if that was stored.
  void reconstruct(const core::Note& note, std::int64_t at_ms);
  // About an object that is no app.
  void add_about(const std::string& subject, const std::string& path, const std::string& kind,
                 const std::string& text, std::int64_t at_ms);
  void forget(const std::string& app);
  // Drops those of apps that are gone, once there are many.
  void forget_unless(std::size_t apps, const std::function<bool(const std::string& app)>& is_there);

  // Oldest first.
  std::vector<const KeptNote*> of(const std::string& app) const;
  const std::map<std::uint64_t, KeptNote>& all() const { return all_; }
  // What followed of it, in words; "": nothing did.
  std::string consequence_of(const KeptNote& note) const;

  // Since the last call.
  std::set<std::size_t> take_changed_shards() { return std::exchange(changed_, {}); }
  // The newest that fit. Namespaces take turns, and so do the objects within each.
  std::string encode(std::size_t shard) const;
  // Adds those that are not known yet.
  void merge(std::string_view encoded);

 private:
  void append(KeptNote kept);
  void insert(const KeptNote& kept);
  void erase(std::uint64_t number);
  const KeptNote* twin_of(const KeptNote& kept) const;

  static constexpr std::size_t notes_per_app_max = 100;
  static constexpr std::size_t notes_max = 50'000;

  std::map<std::uint64_t, KeptNote> all_;  // by number
  std::map<std::string, std::deque<std::uint64_t>> of_apps_;
  std::map<std::string, std::set<std::uint64_t>> of_namespaces_;
  std::set<std::size_t> changed_;
  std::size_t others_ = 0;  // subjects that are no apps, when they were last counted
};

// One of those that people read in the history of all: runs of jobs are told by their jobs.
bool is_event(const KeptNote& note);
// As /synod/v1/history tells it.
json::Value event_of(const KeptNote& note, const std::string& consequence);

// What is asked of the history.
struct PastQuery {
  std::string text;          // somewhere in the event, in lower case; "": all
  std::uint64_t before = 0;  // events below this number; 0: all
  std::size_t limit = 100;
};
// {"events": [newest first], "next": N}. Looks at a bounded number of notes: `next` goes on.
json::Value past_events(const Notes& notes, const PastQuery& query);

}  // namespace synod::services
