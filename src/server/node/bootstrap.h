// When a coordinator of `synod join` may begin a new ensemble. Its zoo.cfg lists the servers of the
// time when it joined, so on an empty disk it could take itself for new. Only `join --first` allows
// it.
#pragma once

#include <optional>
#include <string>

#include "platform/ports/disk.h"
#include "platform/ports/lane.h"

namespace synod::cli {

// False while the coordinator with this data directory has neither begun nor joined one.
bool belongs_to_ensemble(ports::Disk& disk, const std::string& data);

// The members of an ensemble dial a missing one at least twice a second.
inline constexpr Duration lone_bootstrap_delay = Duration::seconds(2);

// By a file in the data directory, which is lost with the data. `was_member`: the machine has had a
// coordinator before, whose peers may still run.
Status allow_bootstrap(ports::Disk& disk, const std::string& data, bool was_member);
// How long the coordinator must listen first; nothing if it may not bootstrap.
std::optional<Duration> allowed_bootstrap_delay(const std::string& data);
// Removes the file as soon as the coordinator belongs to an ensemble.
void end_bootstrap_when_done(ports::Lane& lane, ports::Disk& disk, const std::string& data);

}  // namespace synod::cli
