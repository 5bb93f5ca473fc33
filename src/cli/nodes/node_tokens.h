// The verbs of `synod nodes` for join tokens and for the settings of the control plane.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/session/session.h"

namespace synod::cli {

struct NodeSettingFlags {
  bool control_plane = false;
  Duration lifetime = Duration::seconds(86'400);
  std::int64_t size = 0;   // 0: as it is
  Duration replace_after;  // the same
  std::string overlay;     // a range; empty: as it is
  bool all_returned = false;
};

// `words` begin with token, tokens, revoke or set.
Status change_nodes(Session& session, const Target& target, const NodeSettingFlags& flags,
                    const std::vector<std::string>& words, bool as_json);

}  // namespace synod::cli
