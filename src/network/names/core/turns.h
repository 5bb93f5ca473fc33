// Whose turn it is, of instances that serve.
//
// Purity  Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "network/names/core/table.h"
#include "network/names/core/types.h"
#include "platform/base/instant.h"

namespace synod::names::core {

// Which one of `all` takes the call with this number: calls one after the other are spread by the
// weights. `all` must not be empty.
std::size_t by_weight(const std::vector<const Instance*>& all, std::uint64_t number);

// Of those to whom new requests may go: the healthy ones; where there are none, and the app wants
// that (label discovery.panic), those whose checks fail.
std::vector<const Instance*> serving(const Row& row);

// Of label discovery.wait: "20s", "500ms", "1h"; a number alone is seconds. Zero: it does not wait.
Duration wait_of(const App& app);

}  // namespace synod::names::core
