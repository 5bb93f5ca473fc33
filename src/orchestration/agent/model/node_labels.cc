#include "orchestration/agent/model/node_labels.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

bool is_label_word(std::string_view word) {
  constexpr std::size_t size_max = 128;
  return !word.empty() && word.size() <= size_max &&
         text::to_lower(word).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_./-") ==
             std::string::npos;
}

}  // namespace

resources::Attributes with_labels(resources::Attributes of_flags,
                                  const resources::Attributes& labels) {
  for (const resources::Attribute& label : labels) {
    if (!std::ranges::contains(of_flags, label.name, &resources::Attribute::name)) {
      of_flags.push_back(label);
    }
  }
  return of_flags;
}

Result<resources::Attributes> changed_labels(resources::Attributes labels, std::string_view changes,
                                             const resources::Attributes& of_flags) {
  constexpr std::size_t labels_max = 64;
  for (const std::string_view change : text::fields(changes, " ")) {
    const std::size_t equals = change.find('=');
    const bool removes = equals == std::string_view::npos;
    const std::string name(change.substr(0, removes ? change.size() - 1 : equals));
    if (!is_label_word(name) ||
        (removes ? !change.ends_with('-') : !is_label_word(change.substr(equals + 1)))) {
      return Error{ErrorCode::invalid_argument,
                   "expected NAME=VALUE or NAME-, of letters, digits and _ . / -"};
    }
    if (name == "name" || name == "hostname" || name == "container_subnet" ||
        name == "tunnel_key" ||
        std::ranges::contains(of_flags, name, &resources::Attribute::name)) {
      return Error{ErrorCode::invalid_argument, "only the agent's flags can change " + name};
    }
    std::erase_if(labels, [&name](const auto& one) { return one.name == name; });
    if (!removes) {
      SYNOD_TRY_ASSIGN(const auto read, resources::parse_attributes(
                                            name + ":" + std::string(change.substr(equals + 1))));
      labels.push_back(read.front());
    }
    if (labels.size() > labels_max) {
      return Error{ErrorCode::invalid_argument, "a node has 64 labels at most"};
    }
  }
  return labels;
}

}  // namespace synod::agent
