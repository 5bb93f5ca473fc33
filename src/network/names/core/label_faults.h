// Synod's own labels, `ingress` and `discovery`, that cannot do what they say. New definitions are
// rejected for these. Labels of other proxies are not judged, since those proxies may read them.
#pragma once

#include <string>
#include <vector>

#include "network/names/core/types.h"

namespace synod::names::core {

struct LabelFault {
  std::string label;
  std::string text;  // to be read after the label
};
std::vector<LabelFault> label_faults_of(const App& app);

}  // namespace synod::names::core
