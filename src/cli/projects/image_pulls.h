// Has agents pull images, several at once, and follows them.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>

#include "cli/apps/change.h"

namespace synod::cli {

struct ImageOnAgent {
  std::string image;
  std::string agent_id;
  bool refreshes = false;  // asks the registry even if the agent has the tag
  std::string login = {};  // a Docker config.json; empty: the agent's

  friend auto operator<=>(const ImageOnAgent&, const ImageOnAgent&) = default;
};

// The tag's digest, which is empty if the agent does not know it. unsupported: the agent could not
// be asked; not_found: the pull has failed.
using PullOutcomes = std::map<ImageOnAgent, Result<std::string>>;

// `group`: where the caller may change apps. Fails only by Ctrl-C or the time limit.
Result<PullOutcomes> pull_images(Session& session, const std::string& master,
                                 const std::string& group, const ChangeOptions& options,
                                 const std::set<ImageOnAgent>& wanted);

}  // namespace synod::cli
