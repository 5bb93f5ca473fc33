#include "coordination/znode/snapshot.h"

#include <array>
#include <cstring>

#include "coordination/znode/walk.h"

namespace synod::znode {
namespace {

constexpr std::uint8_t flag_null_data = 1;
constexpr std::uint8_t flag_other_acl = 2;  // the list follows; otherwise the open one

// Numbers in a row, little-endian, each as wide as its type: one append for all of them.
template <typename... Number>
void put_numbers(ByteWriter& out, Number... numbers) {
  std::array<char, (sizeof(Number) + ...)> bytes;
  char* at = bytes.data();
  const auto put = [&at](auto number) {
    std::array<char, sizeof(number)> native;
    std::memcpy(native.data(), &number, sizeof(number));
    const auto ordered =
        static_cast<decltype(number)>(load_little_endian<sizeof(number)>(native.data()));
    std::memcpy(at, &ordered, sizeof(ordered));
    at += sizeof(ordered);
  };
  (put(numbers), ...);
  out.raw({bytes.data(), bytes.size()});
}

void put_session_record(ByteWriter& out, SessionId id, const Session& session) {
  out.u8(static_cast<std::uint8_t>(RecordTag::session));
  out.i64(id.value());
  out.u32(session.generation.value());
  out.u64(session.next_sequence.value());
  out.i32(session.timeout_ms);
  out.sized(session.password);
  out.u64(session.nonce);
}

void put_node_record(ByteWriter& out, std::string_view path, const Node& node,
                     const zkwire::AclList& acl) {
  const bool other_acl = node.acl != 0;
  const auto flags = static_cast<std::uint8_t>((node.data_null() ? flag_null_data : 0) |
                                               (other_acl ? flag_other_acl : 0));
  put_numbers(out, static_cast<std::uint8_t>(RecordTag::node),
              static_cast<std::uint32_t>(path.size()));
  out.raw(path);
  put_numbers(out, flags, node.czxid, node.mzxid, node.pzxid(), node.ctime, node.mtime, node.owner,
              node.version, node.cversion(), node.aversion(),
              static_cast<std::uint32_t>(node.data().size()));
  out.raw(node.data());
  if (other_acl) {
    out.u32(static_cast<std::uint32_t>(acl.size()));
    for (const zkwire::Acl& entry : acl) {
      out.i32(entry.perms);
      out.sized(entry.id.scheme);
      out.sized(entry.id.id);
    }
  }
}

}  // namespace

void SnapshotCursor::before_change(std::string_view path, const Node* node) {
  const bool passed =
      phase_ > Phase::nodes || (last_path_.has_value() && !path_less(*last_path_, path));
  if (passed || old_nodes_.find(path) != old_nodes_.end()) {
    return;
  }
  std::optional<Bytes>& old = old_nodes_[std::string(path)];
  if (node != nullptr) {
    ByteWriter record;
    put_node_record(record, path, *node, *tree_->acl_of(*node));
    old = record.take();
  }
}

void SnapshotCursor::before_session(SessionId id, const Session* session) {
  const bool passed =
      phase_ > Phase::sessions || (last_session_.has_value() && id <= *last_session_);
  if (passed || old_sessions_.find(id) != old_sessions_.end()) {
    return;
  }
  std::optional<Bytes>& old = old_sessions_[id];
  if (session != nullptr) {
    ByteWriter record;
    put_session_record(record, id, *session);
    old = record.take();
  }
}

Bytes SnapshotCursor::next_slice(const std::map<SessionId, Session>& sessions,
                                 std::size_t size_max) {
  out_.reserve(given_size_bytes_);
  if (phase_ == Phase::header) {
    out_.sized(header_);
    phase_ = Phase::sessions;
  }
  if (phase_ == Phase::sessions) {
    give_sessions(sessions, size_max);
  }
  if (phase_ == Phase::nodes && out_.size() < size_max) {
    give_nodes(size_max);
  }
  if (phase_ == Phase::keys &&
      !keys_->give(out_, static_cast<std::uint8_t>(RecordTag::keys), size_max)) {
    phase_ = Phase::trailer;
  }
  if (phase_ == Phase::trailer && out_.size() < size_max) {
    out_.sized(trailer_);
    phase_ = Phase::done;
  }
  given_size_bytes_ = out_.size();
  return out_.take();
}

// Merges the sessions that are with those that were.
void SnapshotCursor::give_sessions(const std::map<SessionId, Session>& sessions,
                                   std::size_t size_max) {
  auto live = last_session_.has_value() ? sessions.upper_bound(*last_session_) : sessions.begin();
  while (out_.size() < size_max) {
    const auto old = old_sessions_.begin();
    const bool old_first =
        old != old_sessions_.end() && (live == sessions.end() || old->first <= live->first);
    if (old_first) {
      if (live != sessions.end() && live->first == old->first) {
        ++live;
      }
      if (old->second.has_value()) {
        out_.sized(*old->second);
      }
      last_session_ = old->first;
      old_sessions_.erase(old);
    } else if (live != sessions.end()) {
      out_.sized_by([&] { put_session_record(out_, live->first, live->second); });
      last_session_ = live->first;
      ++live;
    } else {
      phase_ = Phase::nodes;
      return;
    }
  }
}

void SnapshotCursor::give_nodes(std::size_t size_max) {
  TreeWalk walk = last_path_.has_value() ? TreeWalk(*tree_, *last_path_) : TreeWalk(*tree_);
  const Node* live = walk.next();
  while (out_.size() < size_max) {
    const auto old = old_nodes_.begin();
    const bool old_first =
        old != old_nodes_.end() && (live == nullptr || !path_less(walk.path(), old->first));
    if (old_first) {
      if (live != nullptr && walk.path() == old->first) {
        live = walk.next();
      }
      if (old->second.has_value()) {
        out_.sized(*old->second);
      }
      last_path_ = old->first;
      old_nodes_.erase(old);
    } else if (live != nullptr) {
      out_.sized_by([&] { put_node_record(out_, walk.path(), *live, *tree_->acl_of(*live)); });
      last_path_ = walk.path();
      live = walk.next();
    } else {
      phase_ = keys_.has_value() ? Phase::keys : Phase::trailer;
      return;
    }
  }
}

}  // namespace synod::znode
