#include "coordination/znode/tree.h"

#include <utility>

#include "coordination/znode/walk.h"
#include "platform/base/check.h"
#include "platform/base/checksum.h"

namespace synod::znode {
namespace {

constexpr std::uint64_t seed_path = 1;
constexpr std::uint64_t seed_data = 2;
constexpr std::uint64_t seed_acl = 3;
constexpr std::uint64_t hash_of_null = 4;

std::uint64_t hash_of_data(const Node& node) {
  return node.data_null() ? hash_of_null : hash64(node.data(), seed_data);
}

std::uint64_t hash_of_acl(const zkwire::AclList& list) {
  std::uint64_t h = seed_acl;
  for (const zkwire::Acl& entry : list) {
    h = hash_mix(h, static_cast<std::uint32_t>(entry.perms));
    h = hash64(entry.id.scheme, h);
    h = hash64(entry.id.id, h);
  }
  return h;
}

std::int64_t data_size(const Node& node) { return static_cast<std::int64_t>(node.data().size()); }

std::uint64_t word(std::int64_t v) { return static_cast<std::uint64_t>(v); }

// A list is held twice: by its number and by its content.
std::uint64_t size_of_acl(const zkwire::AclList& list) {
  constexpr std::uint64_t list_bytes = 200;
  constexpr std::uint64_t entry_bytes = 80;
  std::uint64_t size = list_bytes;
  for (const zkwire::Acl& acl : list) {
    size += 2 * (entry_bytes + acl.id.scheme.size() + acl.id.id.size());
  }
  return size;
}

}  // namespace

AclTable::AclTable() {
  zkwire::AclList open = zkwire::open_acl();
  const std::uint64_t hash = hash_of_acl(open);
  ids_.emplace(open, 0);
  entries_.push_back({std::make_shared<const zkwire::AclList>(std::move(open)), hash, 1});
}

std::uint32_t AclTable::intern(const zkwire::AclList& list) {
  if (list == *entries_[0].list) {
    return intern_open();
  }
  const auto known = ids_.find(list);
  if (known != ids_.end()) {
    ++entries_[known->second].uses;
    return known->second;
  }
  std::uint32_t id = 0;
  if (free_.empty()) {
    id = static_cast<std::uint32_t>(entries_.size());
    entries_.emplace_back();
  } else {
    id = free_.back();
    free_.pop_back();
  }
  entries_[id] = {std::make_shared<const zkwire::AclList>(list), hash_of_acl(list), 1};
  ids_.emplace(list, id);
  size_bytes_ += size_of_acl(list);
  return id;
}

void AclTable::release(std::uint32_t id) {
  Entry& entry = entries_[id];
  SYNOD_CHECK(entry.uses > 0);
  if (id == 0 || --entry.uses > 0) {
    return;
  }
  size_bytes_ -= size_of_acl(*entry.list);
  ids_.erase(*entry.list);
  entry = {};
  free_.push_back(id);
}

Tree::Tree() : root_(Node::make("", NewNode{})) {
  root_->data_hash = hash_of_data(*root_);
  digest_ = node_digest("/", *root_);
}

Tree::~Tree() { clear(); }

Tree::Tree(Tree&& other) noexcept
    : root_(std::exchange(other.root_, Node::make("", NewNode{}))),
      acls_(std::move(other.acls_)),
      data_bytes_(other.data_bytes_),
      digest_(other.digest_),
      observer_(other.observer_) {}

Tree& Tree::operator=(Tree&& other) noexcept {
  if (this != &other) {
    clear();
    root_ = std::exchange(other.root_, Node::make("", NewNode{}));
    acls_ = std::move(other.acls_);
    data_bytes_ = other.data_bytes_;
    digest_ = other.digest_;
    observer_ = other.observer_;
  }
  return *this;
}

// Without recursion: a client may nest nodes as deep as its longest path allows.
void Tree::clear() {
  std::vector<std::unique_ptr<Below>> doomed;
  doomed.push_back(root_->take_below());
  while (!doomed.empty()) {
    const std::unique_ptr<Below> below = std::move(doomed.back());
    doomed.pop_back();
    if (below == nullptr) {
      continue;
    }
    const ChildList& children = below->children;
    for (auto at = children.lower_bound(""); Node* node = children.at(at); at = children.next(at)) {
      if (node->children() != nullptr) {
        doomed.push_back(node->take_below());
      }
    }
  }
}

const Node* Tree::find(std::string_view path) const {
  if (path.empty() || path == "/") {
    return root_.get();
  }
  if (path.front() != '/') {
    return nullptr;
  }
  const Node* node = root_.get();
  std::size_t at = 1;
  for (;;) {
    const std::size_t slash = path.find('/', at);
    const bool last = slash == std::string_view::npos;
    const std::string_view name = path.substr(at, last ? slash : slash - at);
    node = child(*node, name);
    if (node == nullptr || last) {
      return node;
    }
    at = slash + 1;
  }
}

Node* Tree::find_mutable(std::string_view path) {
  Node* node = const_cast<Node*>(find(path));  // NOLINT: our own node
  SYNOD_CHECK(node != nullptr);
  return node;
}

std::int64_t Tree::overhead_of(std::size_t path_size, const Node& node) const {
  return static_cast<std::int64_t>(path_size + (node.acl == 0 ? 0 : size_of_acl(*acl_of(node))));
}

void Tree::count(Below& parent, std::int32_t nodes, std::int64_t data_bytes,
                 std::int64_t overhead_bytes) {
  for (Below* below = &parent; below != nullptr; below = below->above) {
    below->descendants += static_cast<std::uint32_t>(nodes);
    below->data_bytes += static_cast<std::uint64_t>(data_bytes);
    below->overhead_bytes += static_cast<std::uint64_t>(overhead_bytes);
  }
}

Node& Tree::adopt(std::string_view path, Node& parent, NodePtr node) {
  Below& below = parent.below();
  if (below.children.empty() && &parent != root_.get()) {
    below.above = &find_mutable(parent_path(parent_path(path)))->below();
  }
  count(below, 1, data_size(*node), overhead_of(path.size(), *node));
  return below.children.insert(std::move(node));
}

const Node& Tree::insert(std::string_view path, const Node& found, const NewNode& values,
                         const zkwire::AclList& acl) {
  before(path, nullptr);
  Node* parent = const_cast<Node*>(&found);  // NOLINT: our own node
  NodePtr node = Node::make(base_name(path), values);
  node->acl = acls_.intern(acl);
  node->data_hash = hash_of_data(*node);
  digest_ += node_digest(path, *node);
  data_bytes_ += path.size() + node->data().size();
  return adopt(path, *parent, std::move(node));
}

Tree::Handle Tree::extract(std::string_view path) {
  Below& parent = find_mutable(parent_path(path))->below();
  Node* node = parent.children.find(base_name(path));
  SYNOD_CHECK(node != nullptr && node->num_children() == 0);
  before(path, node);
  digest_ -= node_digest(path, *node);
  data_bytes_ -= path.size() + node->data().size();
  count(parent, -1, -data_size(*node), -overhead_of(path.size(), *node));
  return parent.children.extract(base_name(path));
}

void Tree::reinsert(std::string_view path, Handle handle) {
  before(path, nullptr);
  digest_ += node_digest(path, *handle);
  data_bytes_ += path.size() + handle->data().size();
  adopt(path, *find_mutable(parent_path(path)), std::move(handle));
}

void Tree::discard(Handle handle) { acls_.release(handle->acl); }

Node& Tree::replace_data(std::string_view path, Node& node, const zkwire::Buffer& data) {
  const std::size_t size = data.has_value() ? data->size() : 0;
  const std::int64_t growth = static_cast<std::int64_t>(size) - data_size(node);
  data_bytes_ += static_cast<std::uint64_t>(growth);
  Node* now = &node;
  if (data.has_value() && !node.data_null() && data->size() == node.data().size()) {
    node.overwrite(*data);
  } else if (data.has_value() || !node.data_null()) {
    NodePtr next = Node::make_from(node, data);
    now = next.get();
    if (&node == root_.get()) {
      root_ = std::move(next);
    } else {
      Below& parent = find_mutable(parent_path(path))->below();
      parent.children.replace(std::move(next));
      if (growth != 0) {
        count(parent, 0, growth, 0);
      }
    }
  }
  now->data_hash = hash_of_data(*now);
  return *now;
}

void Tree::set_acl(std::string_view path, const zkwire::AclList& acl) {
  edit(path, [this, path, &acl](Node& node) {
    const std::int64_t former = overhead_of(0, node);
    const std::uint32_t id = acls_.intern(acl);
    acls_.release(node.acl);
    node.acl = id;
    if (&node != root_.get()) {
      count(find_mutable(parent_path(path))->below(), 0, 0, overhead_of(0, node) - former);
    }
  });
}

MadeNode Tree::make(std::string_view path, const NewNode& values,
                    std::optional<zkwire::AclList> acl) {
  static const std::uint64_t open = hash_of_acl(zkwire::open_acl());
  MadeNode made;
  made.node = Node::make(base_name(path), values);
  made.node->data_hash = hash_of_data(*made.node);
  made.digest =
      node_digest(hash_of_path(path), *made.node, acl.has_value() ? hash_of_acl(*acl) : open);
  const bool is_open = !acl.has_value() || *acl == zkwire::open_acl();
  made.overhead_bytes = static_cast<std::int64_t>(path.size() + (is_open ? 0 : size_of_acl(*acl)));
  made.acl = std::move(acl);
  made.owner = values.owner;
  made.size_bytes = path.size() + made.node->data().size();
  return made;
}

Node& Tree::append(Node& parent, Node* above, MadeNode made) {
  if (made.acl.has_value()) {
    made.node->acl = acls_.intern(*made.acl);
  } else {
    acls_.intern_open();
  }
  digest_ += made.digest;
  data_bytes_ += made.size_bytes;
  Below& below = parent.below();
  if (below.children.empty()) {
    below.above = above == nullptr ? nullptr : &above->below();
  }
  below.overhead_bytes += word(made.overhead_bytes);  // the caller adds those further down
  return below.children.append(std::move(made.node));
}

Node& Tree::replace_root(MadeNode made) {
  digest_ -= node_digest("/", *root_);
  acls_.release(root_->acl);
  data_bytes_ -= root_->data().size();
  clear();
  root_ = std::move(made.node);
  root_->acl = made.acl.has_value() ? acls_.intern(*made.acl) : acls_.intern_open();
  data_bytes_ += root_->data().size();
  digest_ += made.digest;
  return *root_;
}

std::uint64_t Tree::hash_of_path(std::string_view path) { return hash64(path, seed_path); }

std::uint64_t Tree::node_digest(std::uint64_t path_hash, const Node& node, std::uint64_t acl_hash) {
  std::uint64_t h = hash_mix(path_hash, node.data_hash);
  h = hash_mix(h, acl_hash);
  h = hash_mix(h, word(node.czxid));
  h = hash_mix(h, word(node.mzxid));
  h = hash_mix(h, word(node.pzxid()));
  h = hash_mix(h, word(node.ctime));
  h = hash_mix(h, word(node.mtime));
  h = hash_mix(h, word(node.owner));
  h = hash_mix(h, static_cast<std::uint32_t>(node.version));
  h = hash_mix(h, static_cast<std::uint32_t>(node.cversion()));
  return hash_mix(h, static_cast<std::uint32_t>(node.aversion()));
}

// That the counts of one node follow from those of its children, and that the way up is right.
bool Tree::below_agrees(const Node& node) {
  std::uint64_t below = 0;
  std::uint64_t bytes = 0;
  if (const ChildList* children = node.children(); children != nullptr) {
    for (ChildList::Place at; const Node* child = children->at(at); at = children->next(at)) {
      below += child->descendants() + std::uint64_t{1};
      bytes += child->tree_bytes();
      if (child->num_children() > 0 && child->find_below()->above != node.find_below()) {
        return false;
      }
    }
  }
  return below == node.descendants() && bytes + node.data().size() == node.tree_bytes();
}

std::string Tree::check() const {
  std::uint64_t digest = 0;
  std::uint64_t bytes = 0;
  std::uint64_t nodes = 0;
  std::int64_t overhead = 0;
  TreeWalk walk(*this);
  while (const Node* node = walk.next()) {
    const std::string& path = walk.path();
    if (node->data_hash != hash_of_data(*node)) {
      return path + ": the hash of its data is stale";
    }
    if (node->is_ephemeral() && node->num_children() > 0) {
      return path + ": ephemeral with children";
    }
    digest += node_digest(path, *node);
    bytes += node->data().size() + (path == "/" ? 0 : path.size());
    overhead += path == "/" ? 0 : overhead_of(path.size(), *node);
    ++nodes;
    if (!below_agrees(*node)) {
      return path + ": it does not agree with its children";
    }
  }
  if (digest != digest_) {
    return "the digest is not the sum over the nodes";
  }
  if (bytes != data_bytes_ || nodes != this->nodes() || word(overhead) != root_->overhead_bytes()) {
    return "a count does not agree with the tree";
  }
  return {};
}

}  // namespace synod::znode
