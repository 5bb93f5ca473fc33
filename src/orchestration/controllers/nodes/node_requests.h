// What operators and machines ask of the node controller, as changes of one round's records.
//
// Source  docs/formats/node-records.md.
// Purity  Functions of their arguments.
#pragma once

#include <string>

#include "orchestration/controllers/nodes/join_token.h"
#include "orchestration/controllers/nodes/node_controller.h"
#include "platform/json/value.h"

namespace synod::nodes {

http::Response change_settings(NodeRound& round, const json::Value& body);

http::Response add_token(NodeRound& round, const JoinToken& token, Duration lifetime);
http::Response list_tokens(NodeRound& round);
http::Response revoke_token(NodeRound& round, const std::string& id);
// 200 if the machine at `host` may have a certificate of the token's kind.
http::Response admit_node(NodeRound& round, const JoinToken& token, const std::string& host);

// The machine that an agent's id or a host names; nothing but `host` if it has no agent.
struct NamedNode {
  std::string agent;
  std::string name;
  std::string host;
  std::string address;     // of the agent
  bool is_machine = true;  // no other agent shares the host
};
std::optional<NamedNode> find_node(const NodeRound& round, const std::string& agent,
                                   const std::string& host);

// `takes_machine`: also its coordinator and its certificate, which is `wanted.certificate`.
http::Response begin_operation(NodeRound& round, const NamedNode& node, Operation wanted,
                               bool takes_machine);
http::Response cancel_operation(NodeRound& round, const std::string& key);

}  // namespace synod::nodes
