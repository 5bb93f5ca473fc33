// The records of the volume catalog.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <optional>
#include <string_view>

#include "orchestration/volumes/volume.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::services {

const char* volume_kind_name(volumes::Kind kind);
const char* volume_state_name(volumes::State state);
std::optional<volumes::Kind> volume_kind_named(std::string_view name);

Bytes volume_to_json(const volumes::Volume& volume);
Result<volumes::Volume> volume_from_json(const Bytes& text);

}  // namespace synod::services
