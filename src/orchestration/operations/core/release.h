// The two releases that may run side by side.
#pragma once

namespace synod {

// Agents and app schedulers list it among their features. The version does not tell: builds between
// two releases all have the same.
inline constexpr char gated_release[] = "0.9.0";
// The oldest that may be in the cluster.
inline constexpr char previous_release[] = "0.8.0";
// They list that one too, because its servers look for it. The newest comes first.
inline constexpr const char* gated_releases[] = {gated_release, previous_release};

}  // namespace synod
