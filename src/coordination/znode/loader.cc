#include "coordination/znode/loader.h"

#include <algorithm>

#include "coordination/znode/snapshot.h"

namespace synod::znode {
namespace {

// A record holds one node: far less than this, but for damage.
constexpr std::uint32_t record_size_max = 64U << 20;

Error malformed(const char* what) {
  return {ErrorCode::malformed, std::string("snapshot: ") + what};
}

// Of the record that begins here, its length included; what is certain of it if that is cut.
Result<std::size_t> record_size(ByteView begin) {
  if (begin.size() < record_length_size) {
    return record_length_size;
  }
  const std::uint32_t size = ByteReader(begin).u32();
  if (size > record_size_max) {
    return malformed("a record is too long");
  }
  return record_length_size + size;
}

}  // namespace

Loader::~Loader() = default;

Loader::Loader(State::Options options)
    : state_(options), keys_(std::make_unique<keyspace::SnapshotLoader>()) {
  // The initial tree is replaced, not added to.
  state_.tree_ = Tree();
  state_.session_digest_ = 0;
}

Status Loader::feed(ByteView bytes) {
  // A record that pieces share is put together; the others are read where they are.
  while (!waiting_.empty() && !bytes.empty()) {
    SYNOD_TRY_ASSIGN(const std::size_t wanted, record_size(waiting_));
    const std::size_t more = std::min(wanted - waiting_.size(), bytes.size());
    waiting_.append(bytes.substr(0, more));
    bytes.remove_prefix(more);
    SYNOD_TRY_ASSIGN(const std::size_t size, record_size(waiting_));
    if (waiting_.size() == size) {
      SYNOD_TRY(record(ByteView(waiting_).substr(record_length_size)));
      waiting_.clear();
    }
  }
  while (!bytes.empty()) {
    SYNOD_TRY_ASSIGN(const std::size_t size, record_size(bytes));
    if (bytes.size() < size) {
      waiting_ = bytes;
      break;
    }
    SYNOD_TRY(record(bytes.substr(record_length_size, size - record_length_size)));
    bytes.remove_prefix(size);
  }
  return {};
}

Status Loader::feed(SnapshotPiece piece) {
  const ByteView all = piece.bytes;
  SYNOD_TRY(feed(all.substr(0, piece.begin)));
  if (!piece.nodes.empty() && (!waiting_.empty() || !header_seen_ || trailer_seen_)) {
    return malformed("a record is out of place");
  }
  for (SnapshotPiece::PlacedNode& node : piece.nodes) {
    SYNOD_TRY(place(all.substr(node.path_offset, node.path_size), std::move(node.made)));
  }
  return feed(all.substr(piece.end));
}

Status Loader::record(ByteView bytes) {
  ByteReader in(bytes);
  const auto tag = static_cast<RecordTag>(in.u8());
  if (trailer_seen_ || header_seen_ == (tag == RecordTag::header)) {
    return malformed("a record is out of place");
  }
  switch (tag) {
    case RecordTag::header: return header(in);
    case RecordTag::session: return session(in);
    case RecordTag::node: return node(in);
    case RecordTag::keys: return keys_->feed(bytes.substr(1)) ? Status() : malformed("keyspace");
    case RecordTag::trailer: return trailer(in);
  }
  return malformed("unknown record");
}

Status Loader::header(ByteReader& in) {
  header_seen_ = true;
  if (in.u32() != snapshot_format) {
    return malformed("unknown format");
  }
  state_.last_zxid_ = Zxid(in.i64());
  for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
    const std::uint32_t minter = in.u32();
    state_.raise_minter(minter, in.i64());
  }
  for (std::uint32_t n = in.u32(); n > 0 && in.ok(); --n) {
    std::string key(in.sized());
    state_.settings_[std::move(key)] = std::string(in.sized());
  }
  return in.done() ? Status() : malformed("header");
}

Status Loader::session(ByteReader& in) {
  const SessionId id(in.i64());
  Session session;
  session.generation = Generation(in.u32());
  session.next_sequence = Sequence(in.u64());
  session.timeout_ms = in.i32();
  session.password = Bytes(in.sized());
  session.nonce = in.u64();
  if (state_.options_.planted == PlantedBug::restore_forgets_sequence) {
    session.next_sequence = Sequence(1);
  }
  const bool in_order =
      levels_.empty() && (state_.sessions_.empty() || state_.sessions_.rbegin()->first < id);
  if (!in.done() || !in_order) {
    return malformed("session");
  }
  state_.session_digest_ += State::session_digest(id, session);
  state_.sessions_.emplace_hint(state_.sessions_.end(), id, std::move(session));
  return {};
}

Status Loader::node(ByteReader& in) {
  std::string_view path;
  std::optional<MadeNode> made = make_node(in, path);
  return made.has_value() ? place(path, std::move(*made)) : malformed("node");
}

Status Loader::place(std::string_view path, MadeNode made) {
  if (state_.options_.planted == PlantedBug::counters_reset_on_restore &&
      made.node->cversion() != 0) {
    made.node->below().cversion = 0;
  }
  if (levels_.empty()) {
    if (path != "/") {
      return malformed("the root is not the first node");
    }
    levels_.push_back({&state_.tree_.replace_root(std::move(made)), 0, false, 0, 0, 0});
    return {};
  }
  if (path == "/" || (levels_.size() > 1 && !path_less(last_path_, path))) {
    return malformed("a path is out of order");
  }
  const std::size_t parent_size = path.rfind('/');
  while (levels_.back().path_size > parent_size) {
    leave_level();
  }
  const Level& parent = levels_.back();
  if (parent.path_size != parent_size ||
      last_path_.compare(0, parent_size, path, 0, parent_size) != 0) {
    return malformed("a node without its parent");
  }
  if (parent.ephemeral) {
    return malformed("a node below an ephemeral one");
  }
  const bool ephemeral = is_session(made.owner);
  if (ephemeral) {
    const auto owner = state_.sessions_.find(SessionId(made.owner));
    if (owner == state_.sessions_.end()) {
      return malformed("an ephemeral node without its session");
    }
    owner->second.ephemerals.emplace_hint(owner->second.ephemerals.end(), path);
    ++state_.ephemerals_;
  } else if (made.owner != 0) {
    state_.expiring_.emplace(path);
  }
  const std::size_t own_bytes = made.size_bytes - path.size();
  Node* above = levels_.size() > 1 ? levels_[levels_.size() - 2].node : nullptr;
  Node& placed = state_.tree_.append(*parent.node, above, std::move(made));
  levels_.push_back({&placed, path.size(), ephemeral, 0, 0, own_bytes});
  last_path_.replace(parent_size, std::string::npos, path, parent_size);
  return {};
}

// Nothing more comes below the last node. Leaves are not looked at: where another thread has made
// them, they are far.
void Loader::leave_level() {
  const Level level = levels_.back();
  levels_.pop_back();
  if (level.descendants > 0) {
    level.node->below().descendants = level.descendants;
    level.node->below().data_bytes = level.data_bytes;
    if (!levels_.empty()) {
      levels_.back().node->below().overhead_bytes += level.node->overhead_bytes();
    }
  }
  if (!levels_.empty()) {
    levels_.back().descendants += level.descendants + 1;
    levels_.back().data_bytes += level.data_bytes + level.own_bytes;
  }
}

Status Loader::trailer(ByteReader& in) {
  trailer_seen_ = true;
  state_.keys_ = keys_->finish();
  const bool any = !levels_.empty();
  while (!levels_.empty()) {
    leave_level();
  }
  const std::uint64_t nodes = in.u64();
  const std::uint64_t sessions = in.u64();
  const std::uint64_t digest = in.u64();
  const bool damages = state_.options_.planted == PlantedBug::restore_forgets_sequence ||
                       state_.options_.planted == PlantedBug::counters_reset_on_restore;
  if (!in.done() || !any) {
    return malformed("trailer");
  }
  if (nodes != state_.tree_.nodes() || sessions != state_.sessions_.size() ||
      (digest != state_.digest() && !damages)) {
    return Error{ErrorCode::corrupt, "snapshot: its digest does not match its content"};
  }
  return {};
}

Result<State> Loader::finish_foreign() {
  if (trailer_seen_ || !waiting_.empty() || levels_.empty()) {
    return malformed("it is truncated");
  }
  while (!levels_.empty()) {
    leave_level();
  }
  return std::move(state_);
}

Result<State> Loader::finish() {
  if (!trailer_seen_ || !waiting_.empty()) {
    return malformed("it is truncated");
  }
  return std::move(state_);
}

}  // namespace synod::znode
