// Synod's form of `mntr` that leaves the connection open, and so saves a TLS handshake.
//
// Source  docs/decisions/platform.md.
#pragma once

#include <string_view>

namespace synod::zkwire {

inline constexpr std::string_view kept_mntr_word = "mntk";
inline constexpr char kept_mntr_end = '\0';  // follows the answer
// A line of `mntr` over TLS, if the server knows that word.
inline constexpr std::string_view kept_mntr_offer = "zk_synod_mntk\t1\n";

}  // namespace synod::zkwire
