#include "coordination/keyspace/history.h"

#include "platform/base/checksum.h"

namespace synod::keyspace {
namespace {

constexpr std::size_t events_undone_max = 4096;

std::uint64_t hash_of(const Record& record) {
  std::uint64_t hash = hash64(record.value, hash64(record.key));
  for (const std::int64_t n : {record.created, record.modified, record.version, record.lease}) {
    hash = hash_mix(hash, static_cast<std::uint64_t>(n));
  }
  return hash;
}

std::uint64_t stored_bytes_of(const Record& record) {
  return record.key.size() + record.value.size() + record_cost_bytes;
}

}  // namespace

ByteView namespace_of_key(ByteView key) {
  const std::size_t end = key.starts_with('/') ? key.find('/', 1) : ByteView::npos;
  return key.substr(0, end == ByteView::npos ? 0 : end);
}

void History::Sum::add(const Record& record) {
  bytes += stored_bytes_of(record);
  hash += record.hash;
}

RecordPtr History::newest(ByteView key) const {
  const Index::Entry* entry = index_.find(key);
  const RecordPtr* record = entry == nullptr ? nullptr : entry->at(revision_);
  return record == nullptr ? nullptr : *record;
}

Failure History::check_readable(Revision revision) const {
  if (revision > revision_) {
    return Failure::future_revision;
  }
  return revision > 0 && revision < compacted_ ? Failure::compacted : Failure::none;
}

std::size_t History::position_after(Revision revision) const {
  const auto after = std::partition_point(
      events_.begin(), events_.end(),
      [revision](const Logged& logged) { return logged.event.record->modified <= revision; });
  return static_cast<std::size_t>(after - events_.begin());
}

std::optional<std::int64_t> History::count(const KeyRange& keys, Revision revision) const {
  const std::size_t first = is_last(revision) ? events_.size() : position_after(revision);
  if (events_.size() - first > events_undone_max) {
    return std::nullopt;
  }
  std::int64_t live = index_.count_live(keys);
  for (std::size_t i = first; i < events_.size(); ++i) {
    const Event& later = event(i);
    if (keys.contains(later.record->key)) {
      live += (later.previous == nullptr ? 0 : 1) - (later.record->is_deletion() ? 0 : 1);
    }
  }
  return live;
}

const History::Logged& History::last_through(Revision revision) const {
  const std::size_t after = position_after(revision);
  return after == 0 ? before_events_ : events_[after - 1];
}

std::uint64_t History::digest(Revision revision) const {
  const std::uint64_t added = is_last(revision) ? added_.hash : last_through(revision).added_hash;
  return added - freed_at_floor_.hash;
}

Revision History::revision_keeping(std::uint64_t bytes) const {
  const auto last = std::ranges::partition_point(
      events_, [&](const Logged& logged) { return freed_.bytes - logged.freed.bytes > bytes; });
  return last == events_.end() ? revision_ : std::min(revision_, last->event.record->modified);
}

std::uint64_t History::live_bytes_of(ByteView name) const {
  const auto found = live_bytes_.find(name);
  return found == live_bytes_.end() ? 0 : found->second;
}

void History::count_live(const Event& event) {
  const ByteView name = namespace_of_key(event.record->key);
  auto at = live_bytes_.find(name);
  at = at == live_bytes_.end() ? live_bytes_.emplace(name, 0).first : at;
  at->second += event.record->is_deletion() ? 0 : stored_bytes_of(*event.record);
  at->second -= event.previous == nullptr ? 0 : stored_bytes_of(*event.previous);
  if (at->second == 0) {
    live_bytes_.erase(at);
  }
}

Event History::add(Record record) {
  record.hash = hash_of(record);
  added_.add(record);
  revision_ = std::max(revision_, record.modified);
  Event made;
  made.record = std::make_shared<const Record>(std::move(record));
  made.previous = index_.add(made.record);
  count_live(made);
  if (made.record->modified <= floor()) {
    before_events_.added_hash = added_.hash;
    return made;
  }
  if (made.previous != nullptr) {
    freed_.add(*made.previous);
  }
  if (made.record->is_deletion()) {
    freed_.add(*made.record);
  }
  events_.push_back({made, added_.hash, freed_});
  return made;
}

void History::compact(Revision revision) {
  compacted_ = revision;
  freed_at_floor_ = last_through(floor()).freed;
}

void History::skip_to(Revision revision) {
  revision_ = revision;
  compact(revision);
}

bool History::trim(Revision through, std::size_t budget) {
  trimmed_ = std::max(trimmed_, std::min(through, floor()));
  for (; !events_.empty() && events_.front().event.record->modified <= trimmed_; --budget) {
    if (budget == 0) {
      return true;
    }
    const Logged& first = events_.front();
    if (first.event.previous != nullptr) {
      index_.prune(first.event.record->key, trimmed_);
    }
    before_events_ = {{}, first.added_hash, first.freed};
    events_.pop_front();
  }
  return false;
}

}  // namespace synod::keyspace
