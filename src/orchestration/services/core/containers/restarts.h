// Where and when the container of a Compose service starts again. Both waits are bounded, so that
// a service still moves when its machine is lost.
//
// Source  docs/decisions/compose.md.
#pragma once

#include "orchestration/services/core/core.h"

namespace synod::services::core {

inline constexpr Duration restart_check_interval = Duration::seconds(1);

// Its files are on its last agent, and nothing else ties it to that.
bool returns_to_its_files(const App& app, const Instance& instance);

// A service that gets its first volume stays with the data of its image's VOLUME, unless the new
// version says where it runs. `before`: null if the app is new.
void keep_agents_of_containers(const Core& core, const App* before, Core::Entry* entry);

// Whether the event has moved a stopped container, which only prefers the agent of its files.
bool relocate_container(const Wipe& event, Core::Entry* entry);

// Whether a waiting instance may still be kept from starting: for that agent, up to its `until`,
// or for a dependency.
bool may_be_delayed(const App& app, const Instance& instance, Instant now);

// A service that is to be healthy first is starting too, as after a reboot.
bool awaits_dependency(const Core& core, const App& app, const Instance& instance, Instant now);

// A replica of a Compose service waits for the lost node of its volumes. As in Swarm, it holds no
// update of the others, unless they have a primary.
bool is_stranded(const Core::Entry& entry, const Instance& instance);
// The places that are not stranded.
std::uint32_t reachable_places(const Core::Entry& entry);

// Whether a version waits for the conditions on its dependencies. Docker checks them when it
// creates a container, and not when it restarts one.
bool checks_conditions(const Core::Entry& entry);

// Returns may_be_delayed(). An instance's `patience` with its last agent begins only when its wait
// for a dependency is over, so this moves its `until`.
bool renew_delay(const Core& core, const App& app, Instance& instance, Instant now,
                 Duration patience);

}  // namespace synod::services::core
