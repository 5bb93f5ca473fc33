// Words that agents and the app scheduler share about images which travel between nodes.
//
// Format  docs/formats/content.md.
#pragma once

namespace synod::content {

// Of tasks without limits, as in a cluster without access control. No app can have this name.
inline constexpr char unconfined_namespace[] = "all-";
inline constexpr char image_is_being_packed[] = "packing";

}  // namespace synod::content
