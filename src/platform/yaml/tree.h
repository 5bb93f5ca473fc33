// YAML as it is written, for formats that have their own rules about what plain words and tags
// mean. Aliases and `<<` are resolved, within the limits of yaml.h.
//
// Threads  Plain values and functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::cli {

struct YamlNode {
  enum class Kind { null, scalar, list, map };

  Kind kind = Kind::null;
  std::string key;        // of a member of a map
  std::string text;       // of a scalar
  bool is_plain = false;  // without quotes, and not tagged as a string
  std::string tag;        // "!reset"; empty for none, and for those of the standard
  std::string where;      // "web.yaml:12"
  std::vector<YamlNode> children;

  bool is_null() const { return kind == Kind::null; }
  bool is_scalar() const { return kind == Kind::scalar; }
  bool is_list() const { return kind == Kind::list; }
  bool is_map() const { return kind == Kind::map; }

  // The member, or nullptr.
  const YamlNode* find(std::string_view name) const;
  YamlNode* find(std::string_view name);
  // The member, or null. Chains.
  const YamlNode& operator[](std::string_view name) const;
  // Adds or replaces a member, and returns it. Null becomes a map first.
  YamlNode& set(const std::string& name, YamlNode value);
  // A scalar member that is written where this node is.
  YamlNode& set(const std::string& name, std::string value);
  // The member, added as null if there is none.
  YamlNode& member(const std::string& name);
  void erase(std::string_view name);
};

// Its documents, without empty ones. `name` begins each `where`. Precondition: `text` is UTF-8.
Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, const std::string& name);

}  // namespace synod::cli
