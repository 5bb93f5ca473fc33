// Volume operations as they are stored and shown.
//
// Source  docs/formats/volumes.md.
#pragma once

#include "orchestration/controllers/volumes/core/operation.h"
#include "platform/json/value.h"

namespace synod::services::volume_ops {

const char* name_of(Kind kind);
const char* name_of(Step step);
std::optional<Kind> kind_named(std::string_view name);

Bytes encode(const Records& records);
Result<Records> decode_records(const Bytes& text);

// {"message", "kind"}: the kind decides a command's exit code.
json::Value failure_document(const Error& error);
// As the API shows it.
json::Value operation_document(const Operation& operation);

}  // namespace synod::services::volume_ops
