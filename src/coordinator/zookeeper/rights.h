// The scheme synod: who a client is by the rights that the cluster's masters keep in this tree.
//
//   addauth synod TOKEN        gives synod:ann and synod:@shop, or of a task's identity
//                              synod:/shop/web and synod:/shop
//
// Source   docs/formats/rights.md.
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/instant.h"
#include "znode/tree.h"

namespace synod::coordinator {

// `rights`: where they lie, "/mesos.rights". nullopt: the token is not known here, has ended, or is
// for less than its owner may.
std::optional<std::vector<zkwire::Id>> rights_identities(const znode::Tree& tree,
                                                         const std::string& rights,
                                                         std::string_view token, WallTime now);

}  // namespace synod::coordinator
