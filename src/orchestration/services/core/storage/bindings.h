// Apps and instances as the volume catalog sees them. An instance with a `home` stays there; the
// catalog places one that has none.
//
// Source  docs/decisions/volumes.md.
#pragma once

#include "orchestration/services/core/core.h"
#include "orchestration/volumes/binding.h"

namespace synod::services::core {

inline constexpr char project_label[] = "compose.project";
inline constexpr char pin_label[] = "compose.agent";  // "FIELD=VALUE" of its constraint
inline constexpr char one_off_label[] = "compose.oneoff";

// The app with another pin; "": none.
App with_pin(App app, const std::string& pin);

volumes::User user_of(const App& app, std::uint32_t index);
// Those that the catalog has records of.
std::vector<volumes::Claim> recorded_claims(const App& app);
bool writes_to(const App& app, volumes::Kind kind);

// The volume on whose node an instance without a home must start; nullptr: any node.
const volumes::Volume* bound_volume(const Core& core, const Core::Entry& entry,
                                    const Instance& instance);
// The same for a definition that may not be stored yet.
const volumes::Volume* bound_volume(const Core& core, const App& app, std::uint32_t index);
bool has_own_volume(const Core& core, const App& app);
// Where it last wrote to its host paths as a single instance.
const volumes::Volume* directory_of(const Core& core, const App& app);
// It was scaled down to one instance, which runs away from that data.
bool has_left_directories(const Core::Entry& entry, const Instance& instance);
// Where an operation has volumes of the app.
std::set<std::string> locked_nodes(const Core& core, const App& app);
bool is_pinned_during_move(const Core& core, const App& app);
// The named volumes and host paths that its launch must find, and not create.
std::vector<std::string> existing_data(const Core& core, const Core::Entry& entry,
                                       const Instance& instance);
// Empty unless a new app's constraints exclude the data that it wrote before it was deleted.
std::string why_starts_empty(const Core& core, const App& app);
// One sentence for each existing volume that the app would start without.
std::vector<std::string> volume_warnings(const Core& core, const App& app);
std::vector<volumes::AtRisk> volumes_at_risk(const Core& core, const std::string& agent_id);
// For adoption: the app has its volumes there, by a record of an earlier release.
std::vector<volumes::Change> expected_volumes(const App& app, const volumes::Node& node);

// The core's bookkeeping, in the order of an instance's life.
void load_volumes(const Lead& event, std::map<std::string, Core::Entry>& apps,
                  volumes::Catalog& catalog);
void describe_node(const Offer& offer, volumes::Catalog& catalog);
void claim_volumes(const App& app, const Offer& offer, Instance& instance,
                   volumes::Catalog& catalog);
void confirm_volumes(const Core& core, Core::Entry& entry, Instance& instance,
                     volumes::Catalog& catalog);
void withdraw_volumes(const Core::Entry& entry, const Instance& instance,
                      volumes::Catalog& catalog);
void give_up_volumes(Core::Entry& entry, const Instance& instance, volumes::Catalog& catalog);
void store_volumes(volumes::Catalog& catalog, Effects& effects);

}  // namespace synod::services::core
