// How many requests of each kind an Edge has taken.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace synod::coordinator {

class OperationCounts {
 public:
  static constexpr std::array<std::string_view, 22> names = {
      "add_watch",     "check",          "check_watches",
      "close_session", "create",         "delete",
      "exists",        "get_acl",        "get_all_children_number",
      "get_children",  "get_data",       "get_ephemerals",
      "multi",         "multi_read",     "ping",
      "reconfig",      "remove_watches", "set_acl",
      "set_data",      "set_watches",    "sync",
      "who_am_i"};

  void add(std::int32_t opcode);
  std::uint64_t of(std::size_t name) const { return counts_[name]; }
  std::uint64_t total() const;

 private:
  std::array<std::uint64_t, names.size()> counts_{};
};

}  // namespace synod::coordinator
