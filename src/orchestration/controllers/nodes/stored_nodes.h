// The znode of the node controller.
//
// Source  docs/formats/node-records.md.
// Purity  Functions of their arguments.
#pragma once

#include <map>
#include <string>

#include "orchestration/controllers/nodes/core/records.h"
#include "platform/base/result.h"

namespace synod::nodes {

inline constexpr char nodes_node[] = "nodes";  // beside the access control records

struct StoredNodes {
  struct Token {
    std::string hash;
    bool is_control_plane = false;
    WallTime expires;

    friend bool operator==(const Token&, const Token&) = default;
  };

  Records records;
  std::string super_digest;             // for the zoo.cfg of a promoted node
  std::string overlay;                  // empty: none
  std::map<std::string, Token> tokens;  // by id

  bool is_idle() const { return !records.is_managed && records.operations.empty(); }

  friend bool operator==(const StoredNodes&, const StoredNodes&) = default;
};

std::string encode_nodes(const StoredNodes& stored);
Result<StoredNodes> decode_nodes(const std::string& text);
const char* name_of(Operation::Step step);
const char* name_of(Preference preference);
std::optional<Preference> preference_named(std::string_view name);

}  // namespace synod::nodes
