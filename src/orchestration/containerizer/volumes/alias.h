// A node has one volume of each name. A replicated volume whose name another namespace has there
// gets a second link, by a name that no volume can have.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <string>
#include <string_view>

namespace synod::containerizer {

// In the label `synod.volumes.existing`, it makes the task mount that link. `name_space`: "/shop".
inline std::string volume_alias(const std::string& name_space, const std::string& name) {
  return ".alias@" + name_space.substr(1) + "@" + name;
}

inline bool is_alias_of(std::string_view text, const std::string& name) {
  return text.starts_with(".alias@") && text.ends_with("@" + name) &&
         text.find_first_of(std::string_view("/\n\0", 3)) == std::string_view::npos;
}

}  // namespace synod::containerizer
