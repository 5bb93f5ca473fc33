// Managed ensembles as JSON: what users send, and the stored record.
//
// Source   docs/managed-ensembles.md, docs/formats/ensembles.md.
// Threads  plain functions.
#pragma once

#include "orchestration/controllers/ensembles/core/types.h"
#include "orchestration/services/spec/app_json.h"

namespace synod::services {

// `spec` with the fields that are given: {"ensemble": {"members": 3}, "mem": 512}.
ensembles::Spec ensemble_spec_from(ensembles::Spec spec, const json::Value& json, Faults* faults);
json::Value ensemble_spec_to_json(const ensembles::Spec& spec);
void check_ensemble_name(const std::string& name, Faults* faults);

Bytes ensemble_to_record(const ensembles::Ensemble& ensemble);
Result<ensembles::Ensemble> ensemble_from_record(const Bytes& record);

}  // namespace synod::services
