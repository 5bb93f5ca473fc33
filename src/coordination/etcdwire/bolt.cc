#include "coordination/etcdwire/bolt.h"

#include <optional>
#include <set>
#include <utility>

namespace synod::etcdwire {
namespace {

constexpr std::uint32_t bolt_magic = 0xED0CDAED;
constexpr std::uint32_t bolt_version = 2;
constexpr std::size_t bolt_page_size = 4096;
constexpr std::size_t page_header_size = 16;
constexpr std::size_t element_size = 16;
constexpr std::size_t bucket_header_size = 16;
constexpr std::size_t meta_checked_size = 56;
constexpr std::uint16_t branch_flag = 1;
constexpr std::uint16_t leaf_flag = 2;
constexpr std::uint16_t meta_flag = 4;
constexpr std::uint16_t freelist_flag = 16;
constexpr std::uint32_t bucket_element_flag = 1;
constexpr std::uint64_t freelist_page = 2;  // behind the two meta pages
constexpr int tree_depth_max = 32;

std::uint64_t fnv1a(ByteView bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) {
    hash = (hash ^ static_cast<std::uint8_t>(byte)) * 0x100000001b3;
  }
  return hash;
}

ByteWriter begin_page(std::uint64_t page, std::uint16_t flags, std::size_t count,
                      std::uint64_t pages) {
  ByteWriter out;
  out.u64(page);
  out.u16(flags);
  out.u16(static_cast<std::uint16_t>(count));
  out.u32(static_cast<std::uint32_t>(pages - 1));
  return out;
}

Bytes padded(Bytes bytes, std::uint64_t pages) {
  bytes.resize(pages * bolt_page_size);
  return bytes;
}

struct Meta {
  std::uint32_t page_size = 0;
  std::uint64_t root = 0;
  std::uint64_t transaction = 0;
};

std::optional<Meta> read_meta(ByteView file, std::size_t offset) {
  ByteReader whole(file);
  whole.raw(offset + page_header_size);
  const ByteView checked = whole.raw(meta_checked_size);
  ByteReader in(checked);
  if (in.u32() != bolt_magic || in.u32() != bolt_version || whole.u64() != fnv1a(checked)) {
    return std::nullopt;
  }
  Meta meta;
  meta.page_size = in.u32();
  in.u32();  // flags
  meta.root = in.u64();
  in.raw(3 * sizeof(std::uint64_t));  // sequence, freelist, end
  meta.transaction = in.u64();
  return meta.page_size >= 512 ? std::optional(meta) : std::nullopt;
}

class TreeReader {
 public:
  using Items = BoltBuckets::mapped_type;
  TreeReader(ByteView file, std::size_t page_size) : file_(file), page_size_(page_size) {}

  bool read_page(std::uint64_t page, int depth, Items& items) {
    return page < file_.size() / page_size_ && depth < tree_depth_max &&
           seen_.insert(page).second && read_node(file_.substr(page * page_size_), depth, items);
  }

  // `node` begins with its page's header.
  bool read_node(ByteView node, int depth, Items& items) {
    ByteReader in(node);
    in.u64();
    const std::uint16_t flags = in.u16();
    const std::uint16_t count = in.u16();
    in.u32();
    for (std::size_t i = 0; i < count && in.ok(); ++i) {
      if (flags == branch_flag) {
        in.u64();  // its key
        if (!read_page(in.u64(), depth + 1, items)) {
          return false;
        }
        continue;
      }
      in.u32();
      ByteReader data(node);
      data.raw(page_header_size + i * element_size + in.u32());
      const ByteView key = data.raw(in.u32());
      items.emplace_back(key, data.raw(in.u32()));
      // In a sound file nothing overlaps.
      read_bytes_ += element_size + key.size() + items.back().second.size();
      if (!data.ok() || read_bytes_ > 2 * file_.size()) {
        return false;
      }
    }
    return in.ok() && (flags == branch_flag || flags == leaf_flag);
  }

 private:
  const ByteView file_;
  const std::size_t page_size_;
  std::set<std::uint64_t> seen_;
  std::size_t read_bytes_ = 0;
};

}  // namespace

BoltWriter::Item BoltWriter::item(Bytes key, Bytes value) {
  const std::size_t size = value.size();
  return {std::move(key), size, [value = std::move(value)] { return value; }};
}

BoltWriter::BoltWriter(std::map<Bytes, std::vector<Item>> buckets) : pages_(freelist_page + 1) {
  std::vector<Item> roots;
  for (auto& [name, items] : buckets) {
    ByteWriter header;
    header.u64(add_tree(std::move(items), false));
    header.u64(0);
    roots.push_back(item(name, header.take()));
  }
  root_ = add_tree(std::move(roots), true);
}

// Level by level from the leaves. A node has at least two items, as bbolt expects of branches.
std::uint64_t BoltWriter::add_tree(std::vector<Item> items, bool holds_buckets) {
  std::vector<std::uint64_t> children;
  for (;;) {
    std::vector<Item> above;
    std::vector<std::uint64_t> pages;
    std::size_t at = 0;
    do {
      Node node{pages_, 0, {}, {}, holds_buckets};
      std::size_t size = page_header_size;
      for (; at < items.size(); ++at) {
        const std::size_t more = element_size + items[at].key.size() + items[at].value_size;
        if (node.items.size() >= 2 && size + more > bolt_page_size && at + 1 < items.size()) {
          break;
        }
        size += more;
        node.items.push_back(std::move(items[at]));
        if (!children.empty()) {
          node.children.push_back(children[at]);
        }
      }
      node.pages = (size + bolt_page_size - 1) / bolt_page_size;
      pages_ += node.pages;
      above.push_back({node.items.empty() ? Bytes() : node.items.front().key, 0, {}});
      pages.push_back(node.page);
      nodes_.push_back(std::move(node));
    } while (at < items.size());
    if (pages.size() == 1) {
      return pages.front();
    }
    items = std::move(above);
    children = std::move(pages);
  }
}

std::uint64_t BoltWriter::size_bytes() const { return pages_ * bolt_page_size; }

Bytes BoltWriter::meta_page(std::uint64_t page) const {
  ByteWriter out = begin_page(page, meta_flag, 0, 1);
  out.u32(bolt_magic);
  out.u32(bolt_version);
  out.u32(bolt_page_size);
  out.u32(0);
  out.u64(root_);
  out.u64(0);
  out.u64(freelist_page);
  out.u64(pages_);
  out.u64(page);  // as its transaction
  out.u64(fnv1a(ByteView(out.bytes()).substr(page_header_size)));
  return padded(out.take(), 1);
}

Bytes BoltWriter::next() {
  if (!std::exchange(has_begun_, true)) {
    return meta_page(0) + meta_page(1) +
           padded(begin_page(freelist_page, freelist_flag, 0, 1).take(), 1);
  }
  if (nodes_.empty()) {
    return {};
  }
  const Node node = std::move(nodes_.front());
  nodes_.pop_front();
  const bool is_branch = !node.children.empty();
  ByteWriter out =
      begin_page(node.page, is_branch ? branch_flag : leaf_flag, node.items.size(), node.pages);
  std::size_t distance = node.items.size() * element_size;  // from an element to its key
  for (std::size_t i = 0; i < node.items.size(); ++i) {
    const Item& one = node.items[i];
    if (!is_branch) {
      out.u32(node.holds_buckets ? bucket_element_flag : 0);
    }
    out.u32(static_cast<std::uint32_t>(distance));
    out.u32(static_cast<std::uint32_t>(one.key.size()));
    is_branch ? out.u64(node.children[i]) : out.u32(static_cast<std::uint32_t>(one.value_size));
    distance = distance + one.key.size() + one.value_size - element_size;
  }
  for (const Item& one : node.items) {
    out.raw(one.key);
    out.raw(is_branch ? Bytes() : one.value());
  }
  return padded(out.take(), node.pages);
}

Result<BoltBuckets> read_bolt(ByteView file) {
  std::optional<Meta> meta = read_meta(file, 0);
  const auto second = read_meta(file, meta.has_value() ? meta->page_size : bolt_page_size);
  if (second.has_value() && (!meta.has_value() || second->transaction > meta->transaction)) {
    meta = second;
  }
  if (!meta.has_value()) {
    return Error{ErrorCode::malformed, "it is not a snapshot of etcd"};
  }
  TreeReader reader(file, meta->page_size);
  TreeReader::Items roots;
  bool is_sound = reader.read_page(meta->root, 0, roots);
  BoltBuckets buckets;
  for (const auto& [name, value] : roots) {
    const std::uint64_t root = ByteReader(value).u64();  // 0: its one page follows inline
    is_sound = is_sound && value.size() >= bucket_header_size &&
               (root != 0 ? reader.read_page(root, 0, buckets[name])
                          : reader.read_node(value.substr(bucket_header_size), 0, buckets[name]));
  }
  if (!is_sound) {
    return Error{ErrorCode::malformed, "it is truncated or damaged"};
  }
  return buckets;
}

}  // namespace synod::etcdwire
