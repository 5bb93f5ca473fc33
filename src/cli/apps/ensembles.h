// Managed ensembles: `synod ensemble`, and what other commands say of them.
#pragma once

#include <optional>

#include "cli/apps/change.h"
#include "cli/apps/documents.h"

namespace synod::cli {

inline bool is_ensemble(const Spec& spec) { return spec.json.find("ensemble") != nullptr; }

// Creates or changes it, and waits until it is healthy. The exit code.
int apply_ensemble(Session& session, const Target& target, const ChangeOptions& options,
                   const Spec& spec);

// As an item of `synod plan`'s apps.
Result<json::Value> plan_ensemble(Session& session, const Target& target, const Spec& spec);

// As /synod/v1/ensembles lists them; none where the scheduler knows no such thing.
json::Value all_ensembles(Session& session, const Target& target);
// For `synod status`: those in trouble first.
std::string ensemble_lines(const json::Value& ensembles);
bool needs_attention(const json::Value& ensemble);
// The exit code; nullopt if there is no ensemble of that name.
std::optional<int> explain_ensemble(Session& session, const Target& target, const std::string& name,
                                    bool as_json);

// The halves of apply_ensemble() around its request, which a stored apply makes.
int check_room_for_ensemble(Session& session, const Target& target, const Spec& spec);
int follow_ensemble(Session& session, const Target& target, const ChangeOptions& options,
                    const std::string& name);

}  // namespace synod::cli
