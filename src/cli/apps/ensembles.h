// Managed ensembles in app files.
#pragma once

#include "cli/apps/change.h"
#include "cli/apps/documents.h"

namespace synod::cli {

inline bool is_ensemble(const Spec& spec) { return spec.json.find("ensemble") != nullptr; }

// Creates or changes it, and waits until it is healthy. The exit code.
int apply_ensemble(Session& session, const Target& target, const ChangeOptions& options,
                   const Spec& spec);

// As an item of `synod plan`'s apps.
Result<json::Value> plan_ensemble(Session& session, const Target& target, const Spec& spec);

}  // namespace synod::cli
