// The keys at every revision that is not compacted, and the events between them.
//
// What replicas agree on is the keys at floor() and the events after it. compact() only moves that
// line; trim() frees the memory below it later, in slices, and changes no size or digest.
//
// Invariants  H1 events are ordered by revision; a key has at most one in each.
//             H2 reads at trimmed() or later, and events after it, are complete.
// Purity      Same calls, same answers.
#pragma once

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "coordination/keyspace/index.h"

namespace synod::keyspace {

// What one version takes in memory besides its key and value, about.
inline constexpr std::uint64_t record_cost_bytes = 256;

// "/shop" of "/shop/a"; empty if the key does not begin like that.
ByteView namespace_of_key(ByteView key);

class History {
 public:
  // `compacted` 0: never.
  explicit History(Revision revision = 1, Revision compacted = 0)
      : revision_(revision), compacted_(compacted), trimmed_(floor()) {}

  Revision revision() const { return revision_; }
  Revision compacted() const { return compacted_; }
  // A watch may start at the compacted revision, and needs the versions before it.
  Revision floor() const { return std::max<Revision>(compacted_ - 1, 0); }
  Revision trimmed() const { return trimmed_; }
  const Index& index() const { return index_; }
  // nullptr: absent.
  RecordPtr newest(ByteView key) const;
  // Whether a client may read at the revision; 0 is the newest.
  Failure check_readable(Revision revision) const;
  // Of the keys at the revision. nullopt: visiting them is cheaper than undoing the later events.
  std::optional<std::int64_t> count(const KeyRange& keys, Revision revision) const;

  // Events by position, which only trim() shifts.
  std::size_t events() const { return events_.size(); }
  const Event& event(std::size_t position) const { return events_[position].event; }
  std::size_t position_after(Revision revision) const;

  // Without what the compacted revision itself replaced or deleted, though watches still get that:
  // a full store takes no put, so its last deletion is the latest revision that can be compacted.
  std::uint64_t size_bytes() const { return added_.bytes - last_through(compacted_).freed.bytes; }
  // The part of it that a compaction at the newest revision would free.
  std::uint64_t old_bytes() const { return freed_.bytes - last_through(compacted_).freed.bytes; }
  // The first revision whose compaction leaves at most so many old_bytes().
  Revision revision_keeping(std::uint64_t bytes) const;
  // Of the newest versions of a namespace's keys.
  std::uint64_t live_bytes_of(ByteView name) const;
  // Of everything from floor() through the revision. Precondition: it is readable.
  std::uint64_t digest(Revision revision) const;

  // Stores a version. Its revision is the newest or the next one, except while loading. At or below
  // floor() it makes no event.
  Event add(Record record);
  // Between the slices of a command: readers see `revision`, and nothing that was added after it.
  void hide_after(Revision revision) { written_ = std::exchange(revision_, revision); }
  void show_all() { revision_ = std::max(revision_, written_); }
  void compact(Revision revision);
  // Continues at a later revision, with everything before it compacted.
  void skip_to(Revision revision);
  // Frees at most `budget` events at or below min(through, floor()). True: there are more.
  bool trim(Revision through, std::size_t budget);

 private:
  struct Sum {
    std::uint64_t bytes = 0;
    std::uint64_t hash = 0;
    void add(const Record& record);
  };
  // With running sums, so that a compaction knows at once what it frees.
  struct Logged {
    Event event;
    std::uint64_t added_hash = 0;
    Sum freed;  // once the floor has reached this event
  };

  void count_live(const Event& event);
  bool is_last(Revision revision) const { return revision >= std::max(revision_, written_); }
  const Logged& last_through(Revision revision) const;

  Revision revision_;
  Revision written_ = 0;  // above revision_ while that is hidden
  Revision compacted_;
  Revision trimmed_;
  Index index_;
  std::deque<Logged> events_;
  Logged before_events_;  // only its sums
  Sum added_;
  Sum freed_;
  Sum freed_at_floor_;
  std::map<Bytes, std::uint64_t, std::less<>> live_bytes_;  // by namespace
};

}  // namespace synod::keyspace
