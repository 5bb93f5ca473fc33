// The scheme synod: who a client is by the rights that the cluster's masters keep in this tree.
//
//   addauth synod TOKEN        gives synod:ann and synod:@shop, or of a task's identity
//                              synod:/shop/web and synod:/shop
//
// Source   docs/formats/rights.md.
// Purity   Functions of their arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/znode/tree.h"
#include "platform/access/rights.h"
#include "platform/base/instant.h"
#include "platform/ports/stream.h"

namespace synod::coordinator {

// What is kept of a token or a task's identity that a client has shown.
struct RightsLogin {
  std::string token_hash = {};  // "" of a task
  std::string task_of = {};
  std::int64_t until_ms = 0;                  // of a task's identity
  std::optional<access::Who> issued_to = {};  // of a ticket

  friend bool operator==(const RightsLogin&, const RightsLogin&) = default;
};

// Of a task: its place and the folders above it.
std::vector<zkwire::Id> ids_of_task(std::string place);

// `rights`: where they lie, "/mesos.rights". Of an identity that is not valid: one without ids.
RightsLogin rights_login(const znode::Tree& tree, const std::string& rights, std::string_view token,
                         WallTime now);
// The ids that it gives now. nullopt: the token is not known here, has ended, or is for less than
// its owner may.
std::optional<std::vector<zkwire::Id>> rights_identities(const znode::Tree& tree,
                                                         const std::string& rights,
                                                         const RightsLogin& login, WallTime now);

// A user's certificate from before a restore, which no administrator has confirmed yet.
bool awaits_confirmation(const znode::Tree& tree, const std::string& rights,
                         const ports::Peer& peer);

}  // namespace synod::coordinator
