// How the tree and its transactions lie in files.
#include <algorithm>

#include "coordination/zkdata/data_tree.h"
#include "coordination/zkdata/file_format.h"

namespace synod::zkdata {
namespace {

using zkwire::JuteReader;

Error damaged(const std::string& what) { return Error{ErrorCode::corrupt, what}; }

Status read_header(JuteReader& in, std::int32_t magic, const char* what) {
  if (in.i32() != magic) {
    return Error{ErrorCode::malformed, std::string("it is not a ") + what + " of ZooKeeper"};
  }
  const std::int32_t version = in.i32();
  (void)in.i64();  // dbid
  return in.ok() && version == file_version
             ? Status()
             : Status(Error{ErrorCode::unsupported,
                            std::string("a ") + what + " of version " + std::to_string(version)});
}

// A checksum over all before it, and the end of the part.
bool checksum_follows(ByteView whole, JuteReader& in) {
  const std::uint32_t sum = checksum_after(1, whole.substr(0, whole.size() - in.rest().size()));
  return in.i64() == std::int64_t{sum} && in.string() == end_of_part && in.ok();
}

}  // namespace

Status DataTree::read_tree(JuteReader& in) {
  std::map<std::int64_t, Acl> lists = {{open_acl_id, intern(zkwire::open_acl())}};
  for (std::int32_t left = in.i32(); left > 0 && in.ok(); --left) {
    const std::int64_t id = in.i64();
    sessions_[id] = in.i32();
  }
  for (std::int32_t left = in.i32(); left > 0 && in.ok(); --left) {
    const std::int64_t id = in.i64();
    lists[id] = intern(in.acl());
  }
  while (in.ok()) {
    std::string path = in.string();
    if (path == end_of_part) {
      break;
    }
    Node node;
    node.data = in.buffer();
    const auto acl = lists.find(in.i64());
    node.czxid = in.i64();
    node.mzxid = in.i64();
    node.ctime = in.i64();
    node.mtime = in.i64();
    node.version = in.i32();
    node.cversion = in.i32();
    node.aversion = in.i32();
    node.owner = in.i64();
    node.pzxid = in.i64();
    if (acl == lists.end()) {
      return damaged("a node with an unknown ACL: " + path);
    }
    node.acl = acl->second;
    path = path.empty() ? "/" : path;
    own(path, node.owner);
    const auto [there, made] = nodes_.emplace(std::move(path), std::move(node));
    if (!made) {
      return damaged("a duplicate node: " + there->first);
    }
    settle(there->first, there->second);
  }
  return in.ok() && nodes_.contains("/") ? Status() : damaged("it is truncated");
}

// Parts that later releases added, each with a checksum of all before it. Which are there only the
// checksums tell.
Status DataTree::read_digest(ByteView whole, JuteReader& in) {
  JuteReader with_digest = in;
  const std::int64_t zxid = with_digest.i64();
  const std::int32_t version = with_digest.i32();
  const std::int64_t digest = with_digest.i64();
  if (checksum_follows(whole, with_digest)) {
    if (version == digest_version && zxid == last_zxid_) {
      compare(static_cast<std::uint64_t>(digest));
    }
    in = with_digest;
  }
  if (in.at_end()) {
    return {};
  }
  JuteReader with_zxid = in;
  last_zxid_ = std::max(last_zxid_, with_zxid.i64());
  return checksum_follows(whole, with_zxid) && with_zxid.at_end()
             ? Status()
             : Status(damaged("the data after its tree is corrupt"));
}

Status DataTree::load(ByteView snapshot, Zxid begun) {
  from_ = last_zxid_ = through_ = begun.value();
  JuteReader in(snapshot);
  SYNOD_TRY(read_header(in, snapshot_magic, "snapshot"));
  SYNOD_TRY(read_tree(in));
  if (!checksum_follows(snapshot, in)) {
    return damaged("its checksum does not match its content");
  }
  for (const auto& [path, node] : nodes_) {
    last_zxid_ = std::max({last_zxid_, node.mzxid, node.pzxid});
  }
  return in.at_end() ? Status() : read_digest(snapshot, in);
}

Status DataTree::replay(ByteView log) {
  JuteReader in(log);
  SYNOD_TRY(read_header(in, log_magic, "log"));
  while (in.rest().size() > sizeof(std::int64_t) + sizeof(std::int32_t)) {
    const std::int64_t sum = in.i64();
    const zkwire::Buffer bytes = in.buffer();
    if (!bytes.has_value() || bytes->empty() || !in.boolean()) {
      return {};  // room that was made ahead, or an entry that was never whole
    }
    if (sum != std::int64_t{checksum_after(1, *bytes)}) {
      return damaged("an entry after zxid " + std::to_string(last_zxid_) +
                     " does not match its checksum");
    }
    SYNOD_TRY(apply(*bytes));
  }
  return {};
}

Status DataTree::write(SnapshotWriter& out) const {
  out.sessions({sessions_.begin(), sessions_.end()});
  SnapshotWriter::AccessLists table;
  std::map<zkwire::AclList, std::int64_t> ids = {{zkwire::open_acl(), open_acl_id}};
  for (const auto& [list, shared] : lists_) {
    const auto id = static_cast<std::int64_t>(table.size()) + 1;
    if (ids.emplace(list, id).second) {
      table.emplace_back(id, &list);
    }
  }
  out.access_lists(table);
  for (const auto& [path, node] : nodes_) {
    SYNOD_TRY(out.node(path, node.data, ids.at(*node.acl), node));
  }
  return {};
}

Bytes password_of(std::int64_t session) {
  // java.util.Random, seeded by the id and a number that all servers know.
  constexpr std::uint64_t known = 0xb3415c00;
  constexpr std::uint64_t multiplier = 0x5deece66d;
  constexpr std::uint64_t mask = (std::uint64_t{1} << 48) - 1;
  constexpr std::size_t size = 16;
  std::uint64_t seed = ((static_cast<std::uint64_t>(session) ^ known) ^ multiplier) & mask;
  Bytes password;
  while (password.size() < size) {
    seed = (seed * multiplier + 0xb) & mask;
    for (std::uint32_t word = static_cast<std::uint32_t>(seed >> 16), i = 0; i < 4; ++i) {
      password.push_back(static_cast<char>(word >> (8 * i)));
    }
  }
  return password;
}

}  // namespace synod::zkdata
