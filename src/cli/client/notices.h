// The security steps that remain, as `synod status` gathers and prints them
// (docs/formats/cluster-view.md).
#pragma once

#include <string>

#include "platform/json/value.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {

// [{"id":...,"text":...,"step":...}], each once. A server that does not answer adds none.
json::Value gather_notices(Session& session, const Target& target, const ClusterView& view);

// " security TEXT:  STEP", a line for each.
std::string notice_lines(const json::Value& notices);

}  // namespace synod::cli
