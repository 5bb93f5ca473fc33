#include "coordination/storage/log_index.h"

#include <algorithm>
#include <iterator>

namespace synod::storage {
namespace {

void append(std::deque<Run>& runs, const IndexEntry& entry, const GroupAt& at) {
  if (!runs.empty()) {
    Run& tail = runs.back();
    const bool joins =
        tail.at == at && tail.type == entry.type && !tail.closed && entry.slot == tail.last.next();
    if (joins) {
      tail.last = entry.slot;
      tail.last_lsn = entry.lsn;
      return;
    }
  }
  runs.push_back(Run{at, entry.slot, entry.slot, entry.lsn, entry.lsn, entry.type, false});
}

void drop_above(std::deque<Run>& runs, Slot keep_through) {
  while (!runs.empty() && runs.back().first > keep_through) {
    runs.pop_back();
  }
  if (!runs.empty() && runs.back().last > keep_through) {
    runs.back().last = keep_through;
    runs.back().closed = true;
  }
}

}  // namespace

std::optional<IndexEntry> index_entry(const Record& record, Lsn lsn) {
  IndexEntry entry;
  entry.type = type_of(record);
  entry.lsn = lsn;
  if (const auto* value = std::get_if<Value>(&record)) {
    entry.ballot = value->ballot;
    entry.slot = value->slot;
  } else if (const auto* stage = std::get_if<Stage>(&record)) {
    entry.ballot = stage->ballot;
    entry.slot = stage->slot;
  } else if (const auto* adopt = std::get_if<Adopt>(&record)) {
    entry.ballot = adopt->ballot;
    entry.slot = adopt->keep_through;
    entry.last = adopt->last;
    entry.snapshot = adopt->snapshot;
  } else {
    return {};
  }
  return entry;
}

void LogIndex::start_from(Slot last) { last_ = last; }

void LogIndex::apply(const IndexEntry& entry, const GroupAt& at) {
  if (entry.type == RecordType::value) {
    append(visible_, entry, at);
    reach(at.generation, entry.slot);
    last_ = entry.slot;
  } else if (entry.type == RecordType::stage) {
    stage(entry, at);
  } else if (entry.type == RecordType::adopt) {
    adopt(entry);
  }
}

void LogIndex::stage(const IndexEntry& entry, const GroupAt& at) {
  const bool continues = !staged_.empty() && staged_ballot_ == entry.ballot &&
                         entry.slot >= staged_.front().first &&
                         entry.slot <= staged_.back().last.next();
  if (!continues) {
    staged_.clear();
    staged_ballot_ = entry.ballot;
  } else if (entry.slot <= staged_.back().last) {
    drop_above(staged_, Slot(entry.slot.value() - 1));
  }
  append(staged_, entry, at);
}

void LogIndex::adopt(const IndexEntry& entry) {
  const Slot kept = entry.snapshot ? Slot() : entry.slot;
  drop_above(visible_, kept);
  for (Reach& of : reaches_) {
    of.last = std::min(of.last, kept);
  }
  drop_above(staged_, entry.last);
  for (Run run : staged_) {
    if (run.last > entry.slot) {
      run.first = std::max(run.first, entry.slot.next());
      visible_.push_back(run);
      reach(run.at.generation, run.last);
    }
  }
  staged_.clear();
  last_ = entry.last;
}

const Run* LogIndex::find(Slot slot) const {
  const auto it = std::partition_point(visible_.begin(), visible_.end(),
                                       [slot](const Run& run) { return run.last < slot; });
  return it == visible_.end() ? nullptr : &*it;
}

Slot LogIndex::first() const { return visible_.empty() ? last_.next() : visible_.front().first; }

// Nearly always the last one: staged runs alone may stand in an older segment than what is visible.
void LogIndex::reach(std::uint64_t generation, Slot last) {
  auto it = reaches_.end();
  while (it != reaches_.begin() && std::prev(it)->generation >= generation) {
    --it;
  }
  if (it == reaches_.end() || it->generation != generation) {
    it = reaches_.insert(it, Reach{generation, last});
  }
  it->last = std::max(it->last, last);
}

Slot LogIndex::reach_of(std::uint64_t generation) const {
  Slot last;
  for (const Reach& of : reaches_) {
    last = of.generation == generation ? of.last : last;
  }
  return last;
}

bool LogIndex::staged_in_segment(std::uint64_t generation) const {
  return std::any_of(staged_.begin(), staged_.end(),
                     [generation](const Run& run) { return run.at.generation == generation; });
}

void LogIndex::drop_segment(std::uint64_t generation) {
  const Slot through = reach_of(generation);
  while (!visible_.empty() && visible_.front().last <= through) {
    visible_.pop_front();
  }
  std::erase_if(reaches_, [generation](const Reach& of) { return of.generation <= generation; });
}

}  // namespace synod::storage
