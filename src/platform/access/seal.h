// How one server of a cluster vouches to another one for who asked it: a header that holds the
// caller, sealed with a key that only the cluster's servers read.
//
// Format   base64url(JSON {"name","groups","task_of","unix_user","proof","only","owns_all",
//          "authentication","until"}) "." base64url(HMAC-SHA256 over the part before the dot).
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "platform/access/rights.h"

namespace synod::access {

inline constexpr char sealed_header[] = "X-Synod-For";
inline constexpr std::int64_t seal_life_ms = 30'000;

// `key` must not be empty.
std::string sealed(const Who& who, std::int64_t until_ms, ByteView key);
// Makes the header's text for whom a server asks; "" while there is no key.
using Voucher = std::function<std::string(const Who&)>;
// A server that asks for itself.
Who of_the_cluster();

// What an agent gives the executor that it starts, and hears from it again.
std::string executor_token(ByteView key, std::string_view framework, std::string_view executor);

// nullopt: not made with this key, or too old.
std::optional<Who> unsealed(std::string_view text, std::int64_t now_ms, ByteView key);

}  // namespace synod::access
