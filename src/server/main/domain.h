// `--domain` of masters and agents: the region and the zone in which their machine stands.
//
// Source  Mesos 1.11, docs/fault-domains.md.
#pragma once

#include <string>

#include "platform/base/result.h"

namespace synod::cli {

// Of JSON, or of the path of a file that holds it. invalid_argument: it says something else than a
// region and a zone. An empty flag leaves both empty.
Status read_domain(const std::string& flag, std::string* region, std::string* zone);

}  // namespace synod::cli
