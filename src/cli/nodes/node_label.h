// `synod node label`.
#pragma once

#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

// `words`: the verb, the node and the changes. Without changes it prints the node's attributes.
Status label_node(Session& session, const Target& target, const std::vector<std::string>& words,
                  bool as_json);

}  // namespace synod::cli
