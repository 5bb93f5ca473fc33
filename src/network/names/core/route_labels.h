// The labels by which routing rules travel in the table. Users cannot set them.
//
// Source  docs/formats/routes.md.
#pragma once

namespace synod::names::core {

inline constexpr char routes_label[] = "discovery.routes";
// The apps that they lead to, with commas between: who follows the row also gets those.
inline constexpr char backends_label[] = "discovery.backends";

}  // namespace synod::names::core
