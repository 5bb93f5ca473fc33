// The tree itself, and what a transaction does to it.
#include "coordination/zkdata/data_tree.h"

#include <algorithm>
#include <utility>

#include "coordination/zkdata/file_format.h"
#include "coordination/znode/loader.h"
#include "coordination/znode/node.h"

namespace synod::zkdata {
namespace {

using zkwire::JuteReader;

// Types of transactions: opcodes, as ZooKeeper writes them.
enum Type : std::int32_t {
  failed = -1,
  create_session = -10,
  close_session_type = -11,
  create_node = 1,
  delete_node = 2,
  set_data = 5,
  set_acl = 7,
  check_version = 13,
  multi_type = 14,
  create2 = 15,
  reconfig = 16,
  create_container = 19,
  delete_container = 20,
  create_ttl = 21,
};

// What may stand behind a transaction: the tree's digest after it.
constexpr std::size_t digest_size = 12;
constexpr char own_folder[] = "/zookeeper";
constexpr char own_config[] = "/zookeeper/config";
constexpr char own_quota[] = "/zookeeper/quota";

// Tags and format of a state's records: docs/formats/snapshot_state.md.
constexpr std::uint8_t header_record = 1;
constexpr std::uint8_t session_record = 2;
constexpr std::uint8_t node_record = 3;
constexpr std::uint32_t state_format = 1;

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

// Of ephemeral nodes that go with their session. Older releases, and some settings, write none:
// then nothing follows, or a digest.
std::vector<std::string> closed_paths(JuteReader& in) {
  const std::size_t left = in.rest().size();
  JuteReader ahead = in;
  const bool is_digest = left == digest_size && ahead.i32() == digest_version;
  return left < sizeof(std::int32_t) || is_digest ? std::vector<std::string>() : in.strings();
}

Error broken(const std::string& what) { return Error{ErrorCode::malformed, what}; }

}  // namespace

void DataTree::own(const std::string& path, std::int64_t owner) {
  if (znode::is_session(owner)) {
    ephemerals_[owner].insert(path);
  }
}

DataTree::Acl DataTree::intern(zkwire::AclList list) {
  const auto known = lists_.find(list);
  if (known != lists_.end()) {
    return known->second;
  }
  auto shared = std::make_shared<const zkwire::AclList>(list);
  lists_.emplace(std::move(list), shared);
  return shared;
}

void DataTree::settle(const std::string& path, Node& node) {
  const std::uint32_t now = digest_of(path, node.data, node);
  digest_ += std::uint64_t{now} - node.digest;
  node.digest = now;
}

// `cversion`: that of the parent afterwards; -1: one more.
void DataTree::create(const Header& header, const std::string& path, Node node,
                      std::int32_t cversion) {
  const auto parent = nodes_.find(parent_of(path));
  if (parent == nodes_.end()) {
    return;  // deleted later, and gone already when the snapshot was written
  }
  const std::int32_t raised = cversion == -1 ? parent->second.cversion + 1 : cversion;
  if (raised > parent->second.cversion) {
    parent->second.cversion = raised;
    parent->second.pzxid = header.zxid;
    settle(parent->first, parent->second);
  }
  node.czxid = node.mzxid = node.pzxid = header.zxid;
  node.ctime = node.mtime = header.time;
  const Acl acl = node.acl;
  const auto [there, made] = nodes_.try_emplace(path, std::move(node));
  if (made) {
    own(path, there->second.owner);
    settle(path, there->second);
  } else {
    there->second.acl = acl;
  }
}

void DataTree::remove(const std::string& path, std::int64_t zxid) {
  const auto parent = nodes_.find(parent_of(path));
  if (parent != nodes_.end()) {
    parent->second.pzxid = std::max(parent->second.pzxid, zxid);
    settle(parent->first, parent->second);
  }
  const auto node = nodes_.find(path);
  if (node == nodes_.end() || path == "/") {
    return;
  }
  if (const auto own = ephemerals_.find(node->second.owner); own != ephemerals_.end()) {
    own->second.erase(path);
  }
  digest_ -= node->second.digest;
  nodes_.erase(node);
}

void DataTree::close_session(const Header& header, const std::vector<std::string>& paths) {
  std::set<std::string> all;
  if (const auto own = ephemerals_.find(header.client); own != ephemerals_.end()) {
    all = own->second;
  }
  for (const std::string& path : paths) {
    const auto node = nodes_.find(path);
    if (node != nodes_.end() && node->second.owner == header.client) {
      all.insert(path);
    }
  }
  for (const std::string& path : all) {
    remove(path, header.zxid);
  }
  ephemerals_.erase(header.client);
  sessions_.erase(header.client);
}

Status DataTree::act_on_all(const Header& header, JuteReader& in) {
  std::vector<std::pair<std::int32_t, Bytes>> parts;
  bool has_failed = false;
  for (std::int32_t left = in.i32(); left > 0 && in.ok(); --left) {
    const std::int32_t type = in.i32();
    parts.emplace_back(type, in.buffer().value_or(""));
    has_failed = has_failed || type == failed;
  }
  if (!in.ok()) {
    return broken("a truncated multi");
  }
  for (const auto& [type, bytes] : parts) {
    if (!has_failed) {
      Header part = header;
      part.type = type;
      JuteReader body(bytes);
      SYNOD_TRY(act(part, body));
    }
  }
  return {};
}

Status DataTree::act(const Header& header, JuteReader& in) {
  switch (header.type) {
    case failed: (void)in.i32(); break;
    case create_session: sessions_[header.client] = in.i32(); break;
    case close_session_type: close_session(header, closed_paths(in)); break;
    case create_node:
    case create2:
    case create_container:
    case create_ttl: {
      const std::string path = in.string();
      Node node;
      node.data = in.buffer();
      node.acl = intern(in.acl());
      if (header.type == create_node || header.type == create2) {
        node.owner = in.boolean() ? header.client : 0;
      }
      const std::int32_t cversion = in.rest().size() >= sizeof(std::int32_t) ? in.i32() : -1;
      if (header.type == create_container) {
        node.owner = znode::owner_container;
      } else if (header.type == create_ttl) {
        node.owner = znode::owner_of_ttl(in.i64());
      }
      if (in.ok() && !znode::path_valid(path)) {
        return broken("a transaction that creates a node with an invalid path");
      }
      if (in.ok()) {
        if (node.owner == 0) {
          made_.push_back(path);
        }
        create(header, path, std::move(node), cversion);
      }
      break;
    }
    case delete_node:
    case delete_container: remove(in.string(), header.zxid); break;
    case set_data:
    case reconfig: {
      const auto node = nodes_.find(in.string());
      zkwire::Buffer data = in.buffer();
      const std::int32_t version = in.i32();
      if (node != nodes_.end() && in.ok()) {
        node->second.data = std::move(data);
        node->second.version = version;
        node->second.mzxid = header.zxid;
        node->second.mtime = header.time;
        settle(node->first, node->second);
      }
      break;
    }
    case set_acl: {
      const auto node = nodes_.find(in.string());
      Acl acl = intern(in.acl());
      const std::int32_t version = in.i32();
      if (node != nodes_.end() && in.ok()) {
        node->second.acl = std::move(acl);
        node->second.aversion = version;
        settle(node->first, node->second);
      }
      break;
    }
    case check_version:
      (void)in.string();
      (void)in.i32();
      break;
    case multi_type: return act_on_all(header, in);
    default: return broken("a transaction of unknown type " + std::to_string(header.type));
  }
  return in.ok() ? Status() : broken("a truncated transaction");
}

Status DataTree::apply(ByteView transaction) {
  JuteReader in(transaction);
  Header header;
  header.client = in.i64();
  (void)in.i32();  // cxid
  header.zxid = in.i64();
  header.time = in.i64();
  header.type = in.i32();
  if (!in.ok()) {
    return broken("a truncated transaction");
  }
  if (header.zxid <= from_) {
    return {};
  }
  made_.clear();
  SYNOD_TRY(act(header, in));
  last_zxid_ = through_ = header.zxid;
  ++replayed_;
  agrees_.reset();
  if (in.i32() == digest_version) {
    const std::int64_t digest = in.i64();
    if (in.ok()) {
      compare(static_cast<std::uint64_t>(digest));
    }
  }
  return {};
}

void DataTree::compare(std::uint64_t told) {
  agrees_ = digests_.take(told, digest_, [this] {
    std::vector<std::uint64_t> errors;
    for (const std::string& path : made_) {
      if (const auto node = nodes_.find(path); node != nodes_.end()) {
        NodeNumbers as_container = node->second;
        as_container.owner = znode::owner_container;
        errors.push_back(std::uint64_t{digest_of(path, node->second.data, as_container)} -
                         node->second.digest);
      }
    }
    return errors;
  });
}

// --- as a state of ours

void DataTree::begin() {
  for (const char* path : {"/", own_folder, own_quota, own_config}) {
    const auto [node, made] = nodes_.try_emplace(path);
    if (!made) {
      continue;
    }
    node->second.data = "";
    node->second.acl = intern(zkwire::open_acl());
    if (node->first == own_config) {
      node->second.acl = intern({{zkwire::perm::read, {"world", "anyone"}}});
      node->second.aversion = -1;
    }
    settle(node->first, node->second);
  }
}

// What every tree of ours has, and what describes nobody any more.
void DataTree::complete() {
  begin();
  // Each server of ZooKeeper writes its own, by no transaction; who may change it is everybody's.
  Node& config = nodes_[own_config];
  static_cast<NodeNumbers&>(config) = {.aversion = config.aversion};
  config.data = "";
  std::vector<std::string> gone;
  for (const auto& [owner, paths] : ephemerals_) {
    if (!sessions_.contains(owner)) {
      gone.append_range(paths);
    }
  }
  for (const std::string& path : gone) {
    remove(path, 0);
  }
}

Result<znode::State> DataTree::state(bool checked) {
  if (checked && has_digest() && !agrees()) {
    return Error{ErrorCode::corrupt,
                 "the tree's digest differs from the one that ZooKeeper recorded: a file is "
                 "missing or damaged"};
  }
  complete();
  znode::Loader loader({});
  const auto feed = [&loader](ByteWriter& record) {
    ByteWriter sized;
    sized.sized(record.take());
    return loader.feed(sized.bytes());
  };
  ByteWriter header;
  header.u8(header_record);
  header.u32(state_format);
  header.i64(last_zxid_);
  header.u32(0);  // no session ids were given out by ours
  header.u32(0);
  SYNOD_TRY(feed(header));
  for (const auto& [id, timeout_ms] : sessions_) {
    ByteWriter session;
    session.u8(session_record);
    session.i64(id);
    session.u32(1);
    session.u64(1);
    session.i32(timeout_ms);
    session.sized(password_of(id));
    session.u64(0);
    SYNOD_TRY(feed(session));
  }
  for (const auto& [path, node] : nodes_) {
    const bool is_open = *node.acl == zkwire::open_acl();
    ByteWriter out;
    out.u8(node_record);
    out.sized(path);
    out.u8(static_cast<std::uint8_t>((node.data.has_value() ? 0 : 1) | (is_open ? 0 : 2)));
    for (const std::int64_t n :
         {node.czxid, node.mzxid, node.pzxid, node.ctime, node.mtime, node.owner}) {
      out.i64(n);
    }
    for (const std::int32_t n : {node.version, node.cversion, node.aversion}) {
      out.i32(n);
    }
    out.sized(node.data.value_or(""));
    if (!is_open) {
      out.u32(static_cast<std::uint32_t>(node.acl->size()));
      for (const zkwire::Acl& entry : *node.acl) {
        out.i32(entry.perms);
        out.sized(entry.id.scheme);
        out.sized(entry.id.id);
      }
    }
    SYNOD_TRY(feed(out));
  }
  return loader.finish_foreign();
}

}  // namespace synod::zkdata
