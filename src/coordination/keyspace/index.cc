#include "coordination/keyspace/index.h"

#include <algorithm>
#include <iterator>

namespace synod::keyspace {
namespace {

constexpr std::size_t chunk_entries_max = 256;

auto first_after(const std::vector<RecordPtr>& versions, Revision revision) {
  return std::partition_point(versions.begin(), versions.end(),
                              [revision](const RecordPtr& r) { return r->modified <= revision; });
}

}  // namespace

const RecordPtr* Index::Entry::at(Revision revision) const {
  const auto after =
      versions.back()->modified <= revision ? versions.end() : first_after(versions, revision);
  return after == versions.begin() || (*std::prev(after))->is_deletion() ? nullptr
                                                                         : &*std::prev(after);
}

Index::Place Index::lower_bound(ByteView key) const {
  const auto chunk = std::partition_point(chunks_.begin(), chunks_.end(), [key](const Chunk& c) {
    return c.entries.back().searched < key;
  });
  if (chunk == chunks_.end()) {
    return {chunks_.size(), 0};
  }
  const auto entry = std::partition_point(chunk->entries.begin(), chunk->entries.end(),
                                          [key](const Entry& e) { return e.searched < key; });
  return {static_cast<std::size_t>(chunk - chunks_.begin()),
          static_cast<std::size_t>(entry - chunk->entries.begin())};
}

bool Index::holds(Place at, ByteView key) const {
  return at.chunk < chunks_.size() && chunks_[at.chunk].entries[at.offset].searched == key;
}

const Index::Entry* Index::find(ByteView key) const {
  const Place at = lower_bound(key);
  return holds(at, key) ? &chunks_[at.chunk].entries[at.offset] : nullptr;
}

std::int64_t Index::live_before(ByteView key) const {
  const Place at = lower_bound(key);
  std::int64_t count = 0;
  for (std::size_t i = 0; i < at.chunk; ++i) {
    count += chunks_[i].live;
  }
  for (std::size_t i = 0; i < at.offset; ++i) {
    count += chunks_[at.chunk].entries[i].is_live() ? 1 : 0;
  }
  return count;
}

std::int64_t Index::count_live(const KeyRange& keys) const {
  if (keys.is_empty()) {
    return 0;
  }
  return (keys.is_open() ? live_ : live_before(keys.limit())) - live_before(keys.key);
}

RecordPtr Index::add(RecordPtr record) {
  Place at = lower_bound(record->key);
  const bool is_known = holds(at, record->key);
  if (chunks_.empty()) {
    chunks_.emplace_back();
  } else if (at.chunk == chunks_.size()) {
    at = {at.chunk - 1, chunks_.back().entries.size()};
  }
  Chunk& chunk = chunks_[at.chunk];
  if (!is_known) {
    chunk.entries.emplace(chunk.entries.begin() + static_cast<std::ptrdiff_t>(at.offset));
  }
  Entry& entry = chunk.entries[at.offset];
  RecordPtr previous = is_known && entry.is_live() ? entry.versions.back() : nullptr;
  const std::int64_t change = (record->is_deletion() ? 0 : 1) - (previous == nullptr ? 0 : 1);
  chunk.live += change;
  live_ += change;
  entry.searched = record->key;
  entry.versions.push_back(std::move(record));
  if (chunk.entries.size() > chunk_entries_max) {
    split(at.chunk);
  }
  return previous;
}

void Index::split(std::size_t chunk) {
  std::vector<Entry>& entries = chunks_[chunk].entries;
  const auto middle = entries.begin() + static_cast<std::ptrdiff_t>(entries.size() / 2);
  Chunk upper;
  upper.entries.assign(std::make_move_iterator(middle), std::make_move_iterator(entries.end()));
  upper.live = std::count_if(upper.entries.begin(), upper.entries.end(),
                             [](const Entry& e) { return e.is_live(); });
  entries.erase(middle, entries.end());
  entries.shrink_to_fit();
  chunks_[chunk].live -= upper.live;
  chunks_.insert(chunks_.begin() + static_cast<std::ptrdiff_t>(chunk + 1), std::move(upper));
}

void Index::prune(ByteView key, Revision revision) {
  const Place at = lower_bound(key);
  if (!holds(at, key)) {
    return;
  }
  std::vector<Entry>& entries = chunks_[at.chunk].entries;
  std::vector<RecordPtr>& versions = entries[at.offset].versions;
  auto kept = first_after(versions, revision);
  if (kept != versions.begin() && !(*std::prev(kept))->is_deletion()) {
    --kept;
  }
  versions.erase(versions.begin(), kept);
  if (!versions.empty()) {
    if (versions.capacity() > 4 * versions.size()) {
      versions.shrink_to_fit();
    }
    return;
  }
  entries.erase(entries.begin() + static_cast<std::ptrdiff_t>(at.offset));
  if (entries.empty()) {
    chunks_.erase(chunks_.begin() + static_cast<std::ptrdiff_t>(at.chunk));
  } else if (entries.capacity() > 4 * entries.size()) {
    entries.shrink_to_fit();
  }
}

}  // namespace synod::keyspace
