#include "coordination/zkdata/snapshot_writer.h"

#include <zlib.h>

#include <map>

#include "coordination/zkdata/file_format.h"
#include "coordination/znode/walk.h"

namespace synod::zkdata {
namespace {

constexpr std::size_t piece_size_bytes = 1 << 20;
constexpr std::string_view own_nodes = "/zookeeper/";

NodeNumbers numbers_of(const znode::Node& node) {
  NodeNumbers numbers;
  numbers.czxid = node.czxid;
  numbers.mzxid = node.mzxid;
  numbers.ctime = node.ctime;
  numbers.mtime = node.mtime;
  numbers.version = node.version;
  numbers.cversion = node.cversion();
  numbers.aversion = node.aversion();
  numbers.owner = node.owner;
  numbers.pzxid = node.pzxid();
  return numbers;
}

// The lists that nodes have, numbered as they come: equal states give equal bytes.
struct Lists {
  explicit Lists(const znode::Tree& tree) {
    znode::TreeWalk walk(tree);
    while (const znode::Node* node = walk.next()) {
      if (node->acl != 0 && !ids.contains(node->acl)) {
        const auto id = static_cast<std::int64_t>(table.size()) + 1;
        ids[node->acl] = id;
        table.emplace_back(id, tree.acl_of(*node).get());
      }
    }
  }

  std::map<std::uint32_t, std::int64_t> ids = {{0, open_acl_id}};  // by the tree's numbers
  SnapshotWriter::AccessLists table;
};

}  // namespace

std::uint32_t checksum_after(std::uint32_t before, ByteView bytes) {
  constexpr std::size_t part = 1U << 30;  // zlib counts in 32 bits
  uLong sum = before;
  for (std::size_t at = 0; at < bytes.size(); at += part) {
    const ByteView some = bytes.substr(at, part);
    sum = adler32(sum, reinterpret_cast<const Bytef*>(some.data()), static_cast<uInt>(some.size()));
  }
  return static_cast<std::uint32_t>(sum);
}

std::uint32_t digest_of(std::string_view path, const std::optional<ByteView>& data,
                        const NodeNumbers& numbers) {
  if (path.starts_with(own_nodes)) {
    return 0;
  }
  const auto add = [](uLong crc, ByteView bytes) {
    return crc32(crc, reinterpret_cast<const Bytef*>(bytes.data()),
                 static_cast<uInt>(bytes.size()));
  };
  zkwire::JuteWriter fields;
  for (const std::int64_t n :
       {numbers.czxid, numbers.mzxid, numbers.pzxid, numbers.ctime, numbers.mtime}) {
    fields.i64(n);
  }
  for (const std::int32_t n : {numbers.version, numbers.cversion, numbers.aversion}) {
    fields.i32(n);
  }
  fields.i64(numbers.owner);
  uLong crc = crc32(0, nullptr, 0);
  if (path != "/") {
    crc = add(crc, path);
  }
  if (data.has_value() && !data->empty()) {  // zlib begins anew where there are no bytes at all
    crc = add(crc, *data);
  }
  return static_cast<std::uint32_t>(add(crc, fields.take()));
}

std::string snapshot_name(Zxid last) {
  std::string digits;
  for (auto left = static_cast<std::uint64_t>(last.value()); left != 0; left >>= 4) {
    digits.insert(digits.begin(), "0123456789abcdef"[left & 15]);
  }
  return "snapshot." + (digits.empty() ? "0" : digits);
}

SnapshotWriter::SnapshotWriter(SnapshotSink sink) : sink_(std::move(sink)) {
  out_.i32(snapshot_magic);
  out_.i32(file_version);
  out_.i64(snapshot_dbid);
}

void SnapshotWriter::sessions(const Sessions& all) {
  out_.i32(static_cast<std::int32_t>(all.size()));
  for (const auto& [id, timeout_ms] : all) {
    out_.i64(id);
    out_.i32(timeout_ms);
  }
}

void SnapshotWriter::access_lists(const AccessLists& all) {
  out_.i32(static_cast<std::int32_t>(all.size()));
  for (const auto& [id, list] : all) {
    out_.i64(id);
    out_.acl(*list);
  }
}

Status SnapshotWriter::node(std::string_view path, const std::optional<ByteView>& data,
                            std::int64_t acl, const NodeNumbers& numbers) {
  out_.string(path == "/" ? "" : path);
  data.has_value() ? out_.string(*data) : out_.i32(-1);
  out_.i64(acl);
  for (const std::int64_t n : {numbers.czxid, numbers.mzxid, numbers.ctime, numbers.mtime}) {
    out_.i64(n);
  }
  for (const std::int32_t n : {numbers.version, numbers.cversion, numbers.aversion}) {
    out_.i32(n);
  }
  out_.i64(numbers.owner);
  out_.i64(numbers.pzxid);
  return out_.size() < piece_size_bytes ? Status() : flush();
}

Status SnapshotWriter::ready(ByteView piece) {
  SYNOD_TRY(flush());
  checksum_ = checksum_after(checksum_, piece);
  return sink_(piece);
}

// Readers before 3.6 know the first part, those before 3.9 the second; each stops where it knows
// no more.
Status SnapshotWriter::finish(Zxid last, const std::optional<std::uint64_t>& digest) {
  out_.string(end_of_part);
  SYNOD_TRY(sum_up());
  if (digest.has_value()) {
    out_.i64(last.value());
    out_.i32(digest_version);
    out_.i64(static_cast<std::int64_t>(*digest));
    SYNOD_TRY(sum_up());
  }
  out_.i64(last.value());
  SYNOD_TRY(sum_up());
  return flush();
}

Status SnapshotWriter::sum_up() {
  SYNOD_TRY(flush());
  out_.i64(checksum_);
  out_.string(end_of_part);
  return {};
}

Status SnapshotWriter::flush() {
  const Bytes piece = std::exchange(out_, zkwire::JuteWriter()).take();
  if (piece.empty()) {
    return {};
  }
  checksum_ = checksum_after(checksum_, piece);
  return sink_(piece);
}

Status write_snapshot(const znode::State& state, const SnapshotSink& sink) {
  SnapshotWriter out(sink);
  SnapshotWriter::Sessions sessions;
  for (const auto& [id, session] : state.sessions()) {
    sessions.emplace_back(id.value(), session.timeout_ms);
  }
  out.sessions(sessions);
  const znode::Tree& tree = state.tree();
  const Lists lists(tree);
  out.access_lists(lists.table);
  std::uint64_t digest = 0;
  znode::TreeWalk walk(tree);
  while (const znode::Node* node = walk.next()) {
    const auto data = node->data_null() ? std::nullopt : std::optional<ByteView>(node->data());
    const NodeNumbers numbers = numbers_of(*node);
    digest += digest_of(walk.path(), data, numbers);
    SYNOD_TRY(out.node(walk.path(), data, lists.ids.at(node->acl), numbers));
  }
  return out.finish(state.last_zxid(), digest);
}

}  // namespace synod::zkdata
