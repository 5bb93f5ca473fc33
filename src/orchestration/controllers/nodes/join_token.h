// What a machine shows to join a cluster, and the names of the certificates that it gets.
//
//   synod-worker-CA-ID-SECRET      synod-control-CA-ID-SECRET
//
// Source  docs/formats/node-records.md.
// Purity  Functions of their arguments.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "platform/base/result.h"

namespace synod::nodes {

inline constexpr char nodes_route[] = "/synod/v1/nodes";
inline constexpr char drains_route[] = "/synod/v1/drains";

struct JoinToken {
  static constexpr std::size_t ca_size = 32;
  static constexpr std::size_t id_size = 8;
  static constexpr std::size_t secret_size = 32;

  bool is_control_plane = false;
  std::string ca;  // how the id of the root CA's key begins
  std::string id;
  std::string secret;

  friend bool operator==(const JoinToken&, const JoinToken&) = default;
};

std::string to_string(const JoinToken& token);
// Errors never quote the text.
Result<JoinToken> parse_join_token(std::string_view text);
// What the cluster stores of it.
std::string hash_of(const JoinToken& token);

// The common name says which kind of token a node has shown, and renewals keep it.
std::string node_certificate_name(bool is_control_plane, const std::string& host);

}  // namespace synod::nodes
