// /synod/v1/content of the app scheduler: uploads, and whether a volume may be filled anew.
//
// Source  docs/formats/content.md.
#pragma once

#include "orchestration/controllers/content/keeper.h"
#include "orchestration/operations/leader_route.h"

namespace synod::content {

// `quota`: bytes of each namespace on one node.
void serve_content(http::Router& router, const operations::FindLeader& find, Keeper& keeper,
                   const volumes::Catalog& catalog, std::uint64_t quota);

}  // namespace synod::content
