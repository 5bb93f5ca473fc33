// What becomes of each flag of etcd 3.4 to 3.7.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace synod::cli {

struct EtcdFlag {
  enum class Kind {
    text,
    path,
    toggle,
    ignored,      // with a warning
    unsupported,  // stops the start: a protection that is not enforced, or another mode
  };

  std::string_view name;
  Kind kind = Kind::ignored;
  std::string_view help = {};     // of the last two kinds: why, or what to do instead
  std::string_view key = {};      // of zoo.cfg, if the value goes there as it is
  std::string_view neutral = {};  // a value that asks for nothing
};

// Those that --help lists.
std::span<const EtcdFlag> listed_etcd_flags();
// The names of all that are accepted without effect. One that ends with - is a prefix.
std::vector<std::string_view> ignored_etcd_flags();
// Also with the prefix "experimental-", which many flags had at first.
std::optional<EtcdFlag> find_etcd_flag(std::string_view name);

}  // namespace synod::cli
