// bbolt files, as far as etcd's snapshots use them: buckets of keys and values, none nested.
//
// Source  go.etcd.io/bbolt, format version 2, little-endian.
// Errors  The reader is total: malformed.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::etcdwire {

// Lays the file out from sizes alone, and makes the bytes of a page when it is asked for.
class BoltWriter {
 public:
  struct Item {
    Bytes key;
    std::size_t value_size = 0;
    std::function<Bytes()> value;
  };
  static Item item(Bytes key, Bytes value);

  // Precondition: the items of each bucket are sorted by key.
  explicit BoltWriter(std::map<Bytes, std::vector<Item>> buckets);

  std::uint64_t size_bytes() const;
  // The next pages; empty at the end.
  Bytes next();

 private:
  struct Node {
    std::uint64_t page = 0;
    std::uint64_t pages = 0;
    std::vector<Item> items;
    std::vector<std::uint64_t> children;  // of a branch, whose items have only keys
    bool holds_buckets = false;
  };

  // Returns the page of its root.
  std::uint64_t add_tree(std::vector<Item> items, bool holds_buckets);
  Bytes meta_page(std::uint64_t page) const;

  std::deque<Node> nodes_;
  std::uint64_t pages_;
  std::uint64_t root_ = 0;
  bool has_begun_ = false;
};

// Keys and values point into `file`, and are in the order of their keys.
using BoltBuckets = std::map<ByteView, std::vector<std::pair<ByteView, ByteView>>>;
Result<BoltBuckets> read_bolt(ByteView file);

}  // namespace synod::etcdwire
