#include "coordination/znode/node_maker.h"

#include <algorithm>
#include <utility>

#include "coordination/znode/snapshot.h"

namespace synod::znode {
namespace {

constexpr std::size_t acl_entry_size_min = 12;
constexpr std::uint8_t null_data = 1;
constexpr std::uint8_t own_acl = 2;

std::optional<zkwire::AclList> read_acl(ByteReader& in) {
  const std::uint32_t count = in.u32();
  if (count > in.remaining() / acl_entry_size_min) {
    return {};
  }
  zkwire::AclList acl;
  for (std::uint32_t i = 0; i < count; ++i) {
    zkwire::Acl entry;
    entry.perms = in.i32();
    entry.id.scheme = std::string(in.sized());
    entry.id.id = std::string(in.sized());
    acl.push_back(std::move(entry));
  }
  return acl;
}

}  // namespace

std::optional<MadeNode> make_node(ByteReader& in, std::string_view& path) {
  path = in.sized();
  const std::uint8_t flags = in.u8();
  NewNode node;
  node.czxid = in.i64();
  node.mzxid = in.i64();
  node.pzxid = in.i64();
  node.ctime = in.i64();
  node.mtime = in.i64();
  node.owner = in.i64();
  node.version = in.i32();
  node.cversion = in.i32();
  node.aversion = in.i32();
  const ByteView data = in.sized();
  if ((flags & null_data) == 0) {
    node.data = data;
  }
  std::optional<zkwire::AclList> acl;
  if ((flags & own_acl) != 0) {
    acl = read_acl(in);
    if (!acl.has_value()) {
      return {};
    }
  }
  const bool known = (flags & ~(null_data | own_acl)) == 0;
  const bool whole = in.done() && (node.data.has_value() || data.empty());
  if (!known || !whole || !path_valid(path)) {
    return {};
  }
  return Tree::make(path, node, std::move(acl));
}

std::size_t NodeMaker::finish_record(ByteView bytes) {
  std::size_t at = 0;
  if (!length_.empty()) {
    at = std::min(record_length_size - length_.size(), bytes.size());
    length_.append(bytes.substr(0, at));
    if (length_.size() < record_length_size) {
      return at;
    }
    missing_ = ByteReader(length_).u32();
    length_.clear();
  }
  const std::size_t more = std::min<std::uint64_t>(missing_, bytes.size() - at);
  missing_ -= more;
  return at + more;
}

SnapshotPiece NodeMaker::take(Bytes bytes, bool make) {
  SnapshotPiece piece;
  const ByteView all = bytes;
  std::size_t at = finish_record(all);
  piece.begin = piece.end = at;
  while (at < all.size()) {
    const ByteView rest = all.substr(at);
    if (rest.size() < record_length_size) {
      length_ = rest;
      break;
    }
    const std::size_t size = record_length_size + ByteReader(rest).u32();
    if (rest.size() < size) {
      missing_ = size - rest.size();
      break;
    }
    ByteReader in(rest.substr(record_length_size, size - record_length_size));
    if (make && static_cast<RecordTag>(in.u8()) == RecordTag::node) {
      std::string_view path;
      std::optional<MadeNode> made = make_node(in, path);
      make = made.has_value();
      if (make) {
        piece.nodes.push_back({static_cast<std::uint32_t>(path.data() - all.data()),
                               static_cast<std::uint32_t>(path.size()), std::move(*made)});
        piece.end = at + size;
      }
    } else {
      make = false;
    }
    at += size;
  }
  piece.bytes = std::move(bytes);
  return piece;
}

}  // namespace synod::znode
