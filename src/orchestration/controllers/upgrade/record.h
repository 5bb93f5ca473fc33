// An upgrade as it is stored and shown.
//
// Source  docs/formats/operations.md.
#pragma once

#include <string_view>

#include "orchestration/controllers/upgrade/core/rollout.h"
#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::upgrade {

inline constexpr char upgrade_route[] = "/synod/v1/upgrade";
inline constexpr char package_route[] = "/synod/v1/upgrade/package";
inline constexpr std::int64_t package_size_max = 256 << 20;
inline constexpr std::size_t piece_size = 512 << 10;

const char* name_of(Step step);
const char* name_of(NodeState state);
std::optional<NodeState> node_state_named(std::string_view name);

json::Value to_json(const Upgrade& upgrade);
Result<Upgrade> decode_upgrade(std::string_view text);

}  // namespace synod::upgrade
