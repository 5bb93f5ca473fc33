// A version names the digest of its image. It waits for that image, and for its files from the
// content store, before it replaces anything.
//
// Source  docs/decisions/scheduler.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// A definition without a digest keeps the one that the app has for its tag.
void inherit_digest(const App& before, Core::Entry* entry);

// After a change. `before`: null if the app is new.
void await_image(const App* before, Core::Entry* entry);
void await_image_of_restart(Core::Entry* entry);

// Whether the app keeps waiting if its image cannot be pulled. Otherwise its tasks try themselves.
bool insists_on_image(const Core::Entry& entry);

bool lacks_digest(const App& app);
bool has_failed_pull(const Core::Entry& entry);

// As tasks name it: with its digest, if that is known.
std::string reference_of(const Image& image);

}  // namespace synod::services::core
