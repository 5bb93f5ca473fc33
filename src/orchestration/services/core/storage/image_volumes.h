// What an instance writes to its image's VOLUME is kept, and ties it to its node. Only agents read
// images, so the catalog learns of such a volume from its task, or from its node's listing. The tie
// is derived from the catalog: it is no part of a definition, and is not stored with the app.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

// The setting by which any instance may be replaced by an empty one; nullptr: none.
const char* interchangeable_by(const App& app);
// By its definition alone.
Keeps declared_keeps(const App& app);

// False for a single run, and where the definition says that instances are interchangeable.
bool keeps_image_volumes(const App& app);
// The instance as the user of its anonymous volumes, whose names begin with as_word() of this name.
volumes::User holder_of(const App& app, std::uint32_t index);
// One that the instance must return to; nullptr if there is none.
const volumes::Volume* image_volume_of(const Core& core, const App& app, std::uint32_t index);

// App::keeps, with what the catalog knows of its image.
Keeps keeps_of(const Core& core, const App& app);
// Ties or releases the app and its instances.
void follow_image_volumes(const Core& core, Core::Entry& entry);
void follow_image_volumes(const Core& core, std::map<std::string, Core::Entry>& apps);
// Its task runs. `names`: as it reports them; the executors of 0.8.0 do not.
void confirm_image_volumes(const Core& core, Core::Entry& entry, Instance& instance,
                           std::vector<std::string> names, volumes::Catalog& catalog);
// The catalog has changed. True if that has tied or released the app.
bool review_image_volumes(const Core& core, Core::Entry& entry, volumes::Catalog& catalog);
// Empty unless the change would make them temporary without saying so.
std::string why_drops_image_volumes(const Core& core, const App& before, const App& app);

}  // namespace synod::services::core
