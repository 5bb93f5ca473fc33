// The last release that brought features for which all nodes are needed.
#pragma once

namespace synod {

// Agents and app schedulers list it among their features. The version does not tell: builds between
// two releases all have the same.
inline constexpr char gated_release[] = "0.8.0";
// They list the earlier ones too, which servers of those releases look for. The newest comes first.
inline constexpr const char* gated_releases[] = {gated_release, "0.7.0"};

}  // namespace synod
