#include "platform/yaml/tree.h"

#include <algorithm>

namespace synod::cli {

const YamlNode* YamlNode::find(std::string_view name) const {
  const auto it = std::ranges::find(children, name, &YamlNode::key);
  return is_map() && it != children.end() ? &*it : nullptr;
}

YamlNode* YamlNode::find(std::string_view name) {
  const auto it = std::ranges::find(children, name, &YamlNode::key);
  return is_map() && it != children.end() ? &*it : nullptr;
}

const YamlNode& YamlNode::operator[](std::string_view name) const {
  static const YamlNode none;
  const YamlNode* found = find(name);
  return found == nullptr ? none : *found;
}

YamlNode& YamlNode::member(const std::string& name) {
  kind = Kind::map;
  if (YamlNode* found = find(name)) {
    return *found;
  }
  YamlNode& added = children.emplace_back();
  added.key = name;
  added.where = where;
  return added;
}

YamlNode& YamlNode::set(const std::string& name, YamlNode value) {
  value.key = name;
  return member(name) = std::move(value);
}

YamlNode& YamlNode::set(const std::string& name, std::string value) {
  YamlNode scalar;
  scalar.kind = Kind::scalar;
  scalar.text = std::move(value);
  scalar.where = where;
  return set(name, std::move(scalar));
}

void YamlNode::erase(std::string_view name) {
  std::erase_if(children, [name](const YamlNode& child) { return child.key == name; });
}

}  // namespace synod::cli
