#include "coordination/keyspace/snapshot.h"

#include <utility>

namespace synod::keyspace {
namespace {

// Frozen: the first byte of a body.
enum class Part : std::uint8_t { header = 1, users = 2, writers = 3, leases = 4, version = 5 };

constexpr std::size_t leases_in_a_record = 4096;
constexpr std::size_t keys_visited_max = 8192;
// Far from overflow, whatever is added later.
constexpr Revision revision_max = std::int64_t{1} << 62;

ByteWriter begin_part(Part part) {
  ByteWriter out;
  out.u8(static_cast<std::uint8_t>(part));
  return out;
}

void give_version(ByteWriter& out, std::uint8_t tag, const Record& record) {
  out.sized_by([&] {
    out.u8(tag);
    out.u8(static_cast<std::uint8_t>(Part::version));
    out.sized(record.key);
    out.sized(record.value);
    for (const std::int64_t n : {record.created, record.modified, record.version, record.lease}) {
      out.i64(n);
    }
  });
}

}  // namespace

SnapshotWalk::SnapshotWalk(const Store& store)
    : history_(store.history_),
      floor_(history_.floor()),
      next_event_(history_.position_after(floor_)),
      events_end_(history_.events()) {
  ByteWriter out = begin_part(Part::header);
  out.i64(history_.revision());
  out.i64(history_.compacted());
  out.u64(store.stamps_);
  out.u8(store.no_space_ ? 1 : 0);
  copied_.push_back(out.take());
  if (store.users_bytes_ != 0) {
    copied_.push_back(begin_part(Part::users).take() + store.users_.encode());
  }
  out = begin_part(Part::writers);
  for (const auto& [id, writer] : store.writers_) {
    out.u64(id);
    out.u64(writer.next);
    out.u64(writer.used);
  }
  copied_.push_back(out.take());
  for (auto it = store.leases_.begin(); it != store.leases_.end();) {
    out = begin_part(Part::leases);
    for (std::size_t n = 0; n < leases_in_a_record && it != store.leases_.end(); ++n, ++it) {
      out.i64(it->first);
      out.i64(it->second.ttl_seconds);
      out.u64(it->second.stamp);
    }
    copied_.push_back(out.take());
  }
}

bool SnapshotWalk::give(ByteWriter& out, std::uint8_t tag, std::size_t size_max) {
  for (; !copied_.empty() && out.size() < size_max; copied_.pop_front()) {
    out.sized_by([&] {
      out.u8(tag);
      out.raw(copied_.front());
    });
  }
  if (next_key_.has_value() && out.size() < size_max) {
    const Bytes from = *std::exchange(next_key_, std::nullopt);
    std::size_t visited = 0;
    history_.index().scan(from, [&](const Index::Entry& entry) {
      if (out.size() >= size_max || (++visited > keys_visited_max && out.size() > 0)) {
        next_key_ = entry.key();
        return false;
      }
      if (const RecordPtr* record = entry.at(floor_)) {
        give_version(out, tag, **record);
      }
      return floor_ > 0;  // there is nothing at revision 0
    });
  }
  for (; !next_key_.has_value() && next_event_ < events_end_ && out.size() < size_max;
       ++next_event_) {
    give_version(out, tag, *history_.event(next_event_).record);
  }
  return !copied_.empty() || next_key_.has_value() || next_event_ < events_end_;
}

bool SnapshotWalk::skip() {
  if (!copied_.empty() || !next_key_.has_value()) {
    return false;
  }
  const Bytes from = *next_key_;
  std::size_t visited = 0;
  history_.index().scan(from, [&](const Index::Entry& entry) {
    const bool stops = entry.at(floor_) != nullptr || ++visited > keys_visited_max;
    if (stops) {
      next_key_ = entry.key();
    }
    return !stops;
  });
  return visited > keys_visited_max;
}

bool SnapshotLoader::begin(Revision revision, Revision compacted) {
  if (store_ != nullptr || revision < 1 || revision > revision_max || compacted < 0 ||
      compacted > revision) {
    return false;
  }
  store_ = std::make_unique<Store>();
  store_->history_ = History(revision, compacted);
  return true;
}

bool SnapshotLoader::add_lease(LeaseId id, std::int64_t ttl_seconds, std::uint64_t stamp) {
  if (has_versions_ || id == 0 || ttl_seconds <= 0 || ttl_seconds > lease_ttl_seconds_max) {
    return false;
  }
  store_->stamp_lease(id, ttl_seconds, stamp);
  return true;
}

bool SnapshotLoader::add_version(Record record) {
  const History& history = store_->history_;
  const Index::Entry* known = history.index().find(record.key);
  const bool is_event = record.modified > history.floor();
  const bool in_order =
      record.modified >= last_event_ && record.modified <= history.revision() &&
      (known == nullptr || (is_event && known->versions.back()->modified < record.modified));
  const bool is_possible = record.is_deletion()
                               ? known != nullptr && known->is_live() && record.lease == 0
                               : record.version > 0 && record.version <= revision_max;
  if (!in_order || !is_possible || record.modified < 1 || record.key.empty()) {
    return false;
  }
  last_event_ = is_event ? record.modified : last_event_;
  has_versions_ = true;
  store_->store(std::move(record));
  return true;
}

bool SnapshotLoader::feed(ByteView body) {
  ByteReader in(body);
  const auto part = static_cast<Part>(in.u8());
  if (part == Part::header) {
    const Revision revision = in.i64();
    if (!begin(revision, in.i64())) {
      return false;
    }
    store_->stamps_ = in.u64();
    store_->no_space_ = in.u8() != 0;
    return in.done();
  }
  if (store_ == nullptr) {
    return false;
  }
  if (part == Part::version) {
    Record record{Bytes(in.sized()), Bytes(in.sized()), in.i64(), in.i64(), in.i64(), in.i64()};
    return in.done() && add_version(std::move(record));
  }
  if (part == Part::users) {
    std::optional<Users> users = Users::decode(body.substr(1));
    if (users.has_value()) {
      set_users(*users);
    }
    return users.has_value();
  }
  while (!in.at_end()) {
    const std::uint64_t id = in.u64();
    const std::uint64_t number = in.u64();
    const std::uint64_t stamp = in.u64();
    if (part == Part::writers) {
      store_->set_writer(id, {number, stamp});
    } else if (part != Part::leases ||
               !add_lease(static_cast<LeaseId>(id), static_cast<std::int64_t>(number), stamp)) {
      return false;
    }
  }
  return in.done() && (part == Part::writers || part == Part::leases);
}

}  // namespace synod::keyspace
