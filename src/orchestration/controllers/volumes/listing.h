// The volumes of the cluster as objects: whose each is, where, how large, and who uses it.
//
// Source  docs/formats/volumes.md.
// Purity  Functions of their arguments.
#pragma once

#include <string>
#include <vector>

#include "orchestration/controllers/volumes/facts.h"
#include "orchestration/controllers/volumes/operation_json.h"
#include "platform/access/pass.h"

namespace synod::services::volume_ops {

// Of a volume that no instance has: its project, else its namespace, else "/".
std::string owner_of(const StoredVolume& volume);

// `only`: the name of an app; empty: all, and those that belong to none.
json::Value volumes_document(const std::vector<StatefulApp>& apps, const Facts& facts,
                             const Records& records, const access::Pass& pass,
                             const std::string& only);

}  // namespace synod::services::volume_ops
