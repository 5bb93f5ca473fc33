// What becomes of each key of zoo.cfg: one table, which the parser, its messages and
// docs/compatibility.md follow. It has every name that ZooKeeper's sources know.
//
// Source  Apache ZooKeeper 3.10.0: QuorumPeerConfig, and all that is read by System.getProperty.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace synod::coordinator {

enum class KeyFate {
  obeyed,
  without_effect,  // nobody's rights or reach depend on it
  // It decides who may do what, and cannot be obeyed. Values that ask for nothing are taken.
  refused,
};

struct KeyGroup {
  KeyFate fate;
  std::string_view about;  // the part that it belongs to; of the others why, and what to do
  // Separated by blanks. What ends with ".N" stands for any end behind that dot.
  std::string_view names;
};

std::span<const KeyGroup> key_groups();

// Of a key without "zookeeper." before it; nullptr: nobody knows it.
const KeyGroup* find_key(std::string_view key);

// The name that was probably meant.
std::optional<std::string> key_meant(std::string_view key);

// The rows of docs/compatibility.md for the groups with this fate.
std::string key_rows(KeyFate fate);

}  // namespace synod::coordinator
