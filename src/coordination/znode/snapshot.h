// The bytes of a State, in canonical order, while it goes on changing. Private to znode.
//
// Records: header, sessions by id, nodes in canonical order, keyspace, trailer (docs/formats/
// snapshot_state.md). The cursor is told of every change before it is made and keeps the old form
// of what it has not passed yet (a pre-image), so that the bytes are those of the moment when the
// walk began, and equal on every replica.
//
// Memory  The pre-images of what changes during the walk, until they are passed.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "coordination/keyspace/snapshot.h"
#include "coordination/znode/state.h"

namespace synod::znode {

// Frozen: the first byte of a record.
enum class RecordTag : std::uint8_t { header = 1, session = 2, node = 3, trailer = 4, keys = 5 };

inline constexpr std::uint32_t snapshot_format = 1;
inline constexpr std::size_t record_length_size = sizeof(std::uint32_t);  // before each

class SnapshotCursor final : public TreeObserver {
 public:
  // `header` and `trailer` are the state's at this moment.
  SnapshotCursor(const Tree& tree, Bytes header, Bytes trailer)
      : tree_(&tree), header_(std::move(header)), trailer_(std::move(trailer)) {}

  void before_change(std::string_view path, const Node* node) override;
  void before_session(SessionId id, const Session* session);
  void include(const keyspace::Store& keys) { keys_.emplace(keys); }
  // The state was moved: its tree is elsewhere.
  void follow(const Tree& tree) { tree_ = &tree; }

  bool skip() { return phase_ == Phase::keys && keys_->skip(); }
  Bytes next_slice(const std::map<SessionId, Session>& sessions, std::size_t size_max);

 private:
  enum class Phase { header, sessions, nodes, keys, trailer, done };

  void give_sessions(const std::map<SessionId, Session>& sessions, std::size_t size_max);
  void give_nodes(std::size_t size_max);

  const Tree* tree_;
  Bytes header_;
  Bytes trailer_;
  std::optional<keyspace::SnapshotWalk> keys_;
  ByteWriter out_;
  std::size_t given_size_bytes_ = 0;  // in the last slice: the next will be as large
  Phase phase_ = Phase::header;
  std::optional<SessionId> last_session_;  // given already, as all before it
  std::optional<std::string> last_path_;
  // nullopt: it did not exist when the walk began.
  std::map<SessionId, std::optional<Bytes>> old_sessions_;
  std::map<std::string, std::optional<Bytes>, PathLess> old_nodes_;
};

}  // namespace synod::znode
