// Attributes that `synod node label` has set, beside those of the agent's flags.
#pragma once

#include <string>

#include "orchestration/resources/text.h"

namespace synod::agent {

// It has them in the form of --attributes.
inline std::string node_labels_file(const std::string& work_dir) {
  return work_dir + "/meta/labels";
}

// The flags take precedence.
resources::Attributes with_labels(resources::Attributes of_flags,
                                  const resources::Attributes& labels);

// `changes`: "disk=ssd" sets one, and "disk-" removes it; they are separated by spaces.
Result<resources::Attributes> changed_labels(resources::Attributes labels, std::string_view changes,
                                             const resources::Attributes& of_flags);

}  // namespace synod::agent
