// The images of services with `build`: made by buildah, and kept as archives that the agent of this
// machine reads. An archive is named by its image's id, so a new image changes the app.
#pragma once

#include <set>
#include <string>

#include "cli/projects/project.h"
#include "server/session/session.h"

namespace synod::cli {

// Where the project's archives are.
std::string image_directory(const Target& target, const OpenProject& open);

// The path of the archive. buildah's output goes to the terminal, unless `is_quiet`.
Result<std::string> build_image(Session& session, const Target& target, const OpenProject& open,
                                const compose::Node& service, bool is_quiet);

// The service's last build, as its `image` and its `build.tags`.
Status push_image(Session& session, const OpenProject& open, const compose::Node& service,
                  bool is_quiet);

// The archive of the service's last build; "" if there is none.
std::string last_built_image(const Target& target, const OpenProject& open,
                             const compose::Node& service);

// The next `up` then does not take it.
void forget_last_build(const Target& target, const OpenProject& open, const compose::Node& service);

void remove_images_except(const Target& target, const OpenProject& open,
                          const std::set<std::string>& kept);

}  // namespace synod::cli
