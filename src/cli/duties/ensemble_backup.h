// The znodes of the teams' managed ensembles in the repository.
//
// Invariant  A restore replaces nothing: it only fills an ensemble that is empty.
// Source     docs/formats/backup-repository.md.
// Threads    The main thread only.
#pragma once

#include <functional>
#include <string>

#include "cli/duties/repository.h"

namespace synod::cli {

// The `instance` of their snapshots.
inline constexpr char ensemble_instance[] = "ensemble";

// By name. That of the cluster's own state is in the cluster's backup.
Result<json::Value> team_ensembles(Session& session, const Target& target);
// Returns the job's outcome.
Result<json::Value> back_up_ensemble(Session& session, const Target& target, Repository& repository,
                                     const std::string& name, const json::Value& quotas);
Status verify_ensemble(Repository& repository, const Repository::Snapshot& snapshot);
// May be repeated after an interruption.
Status restore_ensemble(Session& session, const Target& target, Repository& repository,
                        const Repository::Snapshot& snapshot);

}  // namespace synod::cli
