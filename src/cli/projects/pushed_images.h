// A service with both `image` and `build` may run the image that CI has pushed.
#pragma once

#include "cli/projects/deploy.h"

namespace synod::cli {

// Removes the `build` of each service that is to run the registry's image.
Status prefer_pushed_images(Session& session, const Target& target, const DeployChoices& choices,
                            OpenProject* open);

}  // namespace synod::cli
