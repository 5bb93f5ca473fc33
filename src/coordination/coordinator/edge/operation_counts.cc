#include "coordination/coordinator/edge/operation_counts.h"

#include <algorithm>
#include <iterator>
#include <numeric>

#include "coordination/zkwire/records.h"

namespace synod::coordinator {
namespace {

using zkwire::OpCode;

std::string_view name_of(std::int32_t opcode) {
  switch (static_cast<OpCode>(opcode)) {
    case OpCode::add_watch: return "add_watch";
    case OpCode::check: return "check";
    case OpCode::check_watches: return "check_watches";
    case OpCode::close_session: return "close_session";
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl: return "create";
    case OpCode::remove: return "delete";
    case OpCode::exists: return "exists";
    case OpCode::get_acl: return "get_acl";
    case OpCode::get_all_children_number: return "get_all_children_number";
    case OpCode::get_children:
    case OpCode::get_children2: return "get_children";
    case OpCode::get_data: return "get_data";
    case OpCode::get_ephemerals: return "get_ephemerals";
    case OpCode::multi: return "multi";
    case OpCode::multi_read: return "multi_read";
    case OpCode::ping: return "ping";
    case OpCode::reconfig: return "reconfig";
    case OpCode::remove_watches: return "remove_watches";
    case OpCode::set_acl: return "set_acl";
    case OpCode::set_data: return "set_data";
    case OpCode::set_watches:
    case OpCode::set_watches2: return "set_watches";
    case OpCode::sync: return "sync";
    case OpCode::who_am_i: return "who_am_i";
    default: return "";
  }
}

constexpr std::int32_t opcodes_end = 108;  // above all of ZooKeeper's

// By opcode; names.size(): it is not counted.
const std::array<std::uint8_t, opcodes_end>& places() {
  static const auto all = [] {
    std::array<std::uint8_t, opcodes_end> made{};
    for (std::int32_t opcode = 0; opcode < opcodes_end; ++opcode) {
      const auto& names = OperationCounts::names;
      const auto found = std::find(
          names.begin(), names.end(),
          name_of(opcode == 0 ? static_cast<std::int32_t>(OpCode::close_session) : opcode));
      made[static_cast<std::size_t>(opcode)] =
          static_cast<std::uint8_t>(std::distance(names.begin(), found));
    }
    return made;
  }();
  return all;
}

}  // namespace

void OperationCounts::add(std::int32_t opcode) {
  static const auto& place_of = places();
  // 0 is no request: the one below it stands there.
  const std::int32_t key = opcode == static_cast<std::int32_t>(OpCode::close_session) ? 0 : opcode;
  const bool known = opcode != 0 && key >= 0 && key < opcodes_end;
  const std::size_t place = known ? place_of[static_cast<std::size_t>(key)] : names.size();
  if (place < names.size()) {
    ++counts_[place];
  }
}

std::uint64_t OperationCounts::total() const {
  return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

}  // namespace synod::coordinator
