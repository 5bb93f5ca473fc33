#include "coordination/mirror/store.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "coordination/mirror/data_files.h"
#include "coordination/zkdata/log_writer.h"

namespace synod::mirror {
namespace {

constexpr char unfinished[] = "unfinished";
// Logs that grow beyond this, and beyond twice the snapshot, are replaced by a new snapshot.
constexpr std::uint64_t log_size_bytes_min = 64 << 20;
// How long the part of a snapshot may be that was taken while the tree changed.
constexpr std::uint64_t unproven_max = 100'000;
constexpr int epoch_shift = 32;

std::string hex(Zxid zxid) {
  return "0x" + zkdata::snapshot_name(zxid).substr(sizeof(snapshots) - 1);
}

// The next one, or the first of a later epoch.
bool follows(Zxid next, Zxid last) {
  const std::int64_t first_of_epoch = ((next.value() >> epoch_shift) << epoch_shift) + 1;
  return next.value() == last.value() + 1 || (next.value() == first_of_epoch && next > last);
}

}  // namespace

Store::Store(ports::Disk& disk, std::string directory)
    : disk_(disk), directory_(std::move(directory)) {}

Result<std::string> Store::open() {
  SYNOD_TRY(disk_.make_directories(directory_));
  SYNOD_TRY_ASSIGN(const std::vector<NamedFile> there, files_named(disk_, directory_, snapshots));
  if (there.empty()) {
    SYNOD_TRY(clear());
    return std::string();
  }
  std::string why;
  Result<zkdata::DataTree> tree =
      read_data(disk_, directory_, directory_, [&why](const std::string& note) { why = note; });
  if (!tree) {
    SYNOD_TRY(clear());
    return why + (why.empty() ? "" : "; ") + tree.error().message;
  }
  tree_ = std::move(tree).value();
  progress_.proven = tree_->agrees();
  return why;
}

Status Store::clear() {
  tree_.reset();
  progress_.proven = false;
  unproven_ = 0;
  writer_.reset();
  snapshot_.reset();
  log_.reset();
  entries_.clear();
  return remove_but("");
}

Status Store::remove_but(const std::string& kept) {
  SYNOD_TRY_ASSIGN(const std::vector<std::string> names, disk_.list(directory_));
  for (const std::string& name : names) {
    if (name != kept &&
        (name.starts_with(snapshots) || name.starts_with(logs) || name == unfinished)) {
      SYNOD_TRY(disk_.remove(directory_ + "/" + name));
    }
  }
  return disk_.sync_directory(directory_);
}

Status Store::take(const std::vector<zkdata::ObserverEffect>& heard) {
  for (const zkdata::ObserverEffect& effect : heard) {
    SYNOD_TRY(std::visit([this](const auto& each) { return hear(each); }, effect));
  }
  SYNOD_TRY(write_log());
  return log_size_bytes_ > std::max(log_size_bytes_min, 2 * snapshot_size_bytes_) ? compact()
                                                                                  : Status();
}

// --- a whole tree

Status Store::hear(const zkdata::TreeBegins& begins) {
  SYNOD_TRY(clear());
  return begin_snapshot(begins.zxid);
}

Status Store::hear(const zkdata::TreeBytes& tree) { return writer_->ready(tree.bytes); }

Status Store::hear(const zkdata::TreeEnd&) {
  SYNOD_TRY(end_snapshot(std::nullopt));
  const std::string path = directory_ + "/" + zkdata::snapshot_name(snapshot_zxid_);
  SYNOD_TRY_ASSIGN(const Bytes file, ports::read_file(disk_, path, file_size_bytes_max));
  tree_.emplace();
  return tree_->load(file, snapshot_zxid_);
}

Status Store::hear(const zkdata::HeldTooMuch&) {
  return Error{ErrorCode::corrupt, "the ensemble has lost transactions that were mirrored, zxid " +
                                       hex(held()) + " among them"};
}

Status Store::begin_snapshot(Zxid zxid) {
  SYNOD_TRY_ASSIGN(snapshot_, disk_.open(directory_ + "/" + unfinished, ports::OpenMode::create));
  SYNOD_TRY(snapshot_->truncate(0));
  snapshot_zxid_ = zxid;
  snapshot_size_bytes_ = 0;
  writer_.emplace([this](ByteView piece) {
    const std::uint64_t at =
        std::exchange(snapshot_size_bytes_, snapshot_size_bytes_ + piece.size());
    return snapshot_->write_at(at, piece);
  });
  return {};
}

Status Store::end_snapshot(const std::optional<std::uint64_t>& digest) {
  SYNOD_TRY(writer_->finish(snapshot_zxid_, digest));
  SYNOD_TRY(snapshot_->flush());
  writer_.reset();
  snapshot_.reset();
  const std::string name = zkdata::snapshot_name(snapshot_zxid_);
  SYNOD_TRY(disk_.rename(directory_ + "/" + unfinished, directory_ + "/" + name));
  log_.reset();
  log_size_bytes_ = 0;
  return remove_but(name);
}

// --- transactions

Status Store::hear(const zkdata::Transaction& transaction) {
  if (!tree_.has_value()) {
    // Of an ensemble so young that the leader has every transaction since the first.
    tree_.emplace();
    tree_->begin();
    SYNOD_TRY(compact());
  }
  const Zxid last = held();
  if (transaction.zxid <= last) {
    return {};  // the snapshot has it
  }
  if (!follows(transaction.zxid, last)) {
    return Error{ErrorCode::corrupt, "the transactions between zxid " + hex(last) + " and " +
                                         hex(transaction.zxid) + " were not received"};
  }
  if (log_ == nullptr) {
    SYNOD_TRY(begin_log(transaction.zxid));
  }
  zkdata::append_entry(transaction.bytes, entries_);
  SYNOD_TRY(tree_->apply(transaction.bytes));
  ++progress_.transactions;
  if (held() != transaction.zxid) {
    return Error{ErrorCode::corrupt, "a transaction whose zxid differs from that of its packet, " +
                                         hex(transaction.zxid)};
  }
  return check_digest(transaction.zxid);
}

Status Store::check_digest(Zxid zxid) {
  if (!tree_->has_digest()) {
    return {};  // of a write that failed, or where ZooKeeper keeps none
  }
  if (tree_->agrees()) {
    progress_.proven = true;
    return {};
  }
  return !progress_.proven && ++unproven_ <= unproven_max
             ? Status()
             : Status(Error{ErrorCode::corrupt, "at zxid " + hex(zxid) +
                                                    " the tree's digest differs from ZooKeeper's"});
}

Status Store::begin_log(Zxid first) {
  const std::string name = logs + hex(first).substr(2);
  SYNOD_TRY_ASSIGN(log_, disk_.open(directory_ + "/" + name, ports::OpenMode::create));
  SYNOD_TRY(log_->truncate(0));
  log_size_bytes_ = 0;
  entries_ = zkdata::log_header();
  return {};
}

Status Store::write_log() {
  if (entries_.empty()) {
    return {};
  }
  SYNOD_TRY(log_->write_at(log_size_bytes_, entries_));
  log_size_bytes_ += entries_.size();
  entries_.clear();
  return {};
}

Status Store::compact() {
  SYNOD_TRY(begin_snapshot(held()));
  SYNOD_TRY(tree_->write(*writer_));
  return end_snapshot(tree_->digest());
}

// --- the rest

Status Store::hear(const zkdata::Joined& joined) {
  progress_.joined = true;
  progress_.config = joined.config;
  return {};
}

Status Store::hear(const zkdata::Pinged& pinged) {
  ++progress_.pings;
  progress_.proposed = pinged.proposed;
  return {};
}

Progress Store::progress() const {
  Progress now = progress_;
  now.zxid = held();
  now.nodes = tree_.has_value() ? tree_->nodes() : 0;
  now.sessions = tree_.has_value() ? tree_->sessions() : 0;
  return now;
}

Result<znode::State> Store::took_all() {
  if (!tree_.has_value()) {
    return Error{ErrorCode::not_found, "nothing was mirrored yet"};
  }
  return tree_->state();
}

}  // namespace synod::mirror
