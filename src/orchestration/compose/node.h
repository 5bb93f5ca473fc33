// The tree of a Compose file, and errors that point into it.
#pragma once

#include <map>
#include <ranges>
#include <string>
#include <vector>

#include "platform/base/result.h"
#include "platform/yaml/tree.h"

namespace synod::compose {

using Node = cli::YamlNode;
using Variables = std::map<std::string, std::string>;

// "compose.yaml:12: services.web.ports: WHAT". No message quotes a value, which may be a password.
inline Error fault(const Node& node, const std::string& path, const std::string& what) {
  return Error{ErrorCode::invalid_argument,
               node.where + ": " + (path.empty() ? "" : path + ": ") + what};
}

// An empty node of that kind, with the key, tag and place of `origin`.
inline Node node_at(const Node& origin, Node::Kind kind) {
  Node made;
  made.kind = kind;
  made.key = origin.key;
  made.tag = origin.tag;
  made.where = origin.where;
  return made;
}

// Adds a scalar to a list; null becomes a list first.
inline void append(Node* list, std::string text) {
  list->kind = Node::Kind::list;
  Node& item = list->children.emplace_back();
  item.kind = Node::Kind::scalar;
  item.text = std::move(text);
  item.where = list->where;
}

inline std::vector<std::string> texts_of(const Node& list) {
  return std::vector<std::string>(std::from_range,
                                  std::views::transform(list.children, &Node::text));
}

// The position of each member, where a map is searched often.
inline std::map<std::string, std::size_t> index_of(const Node& map) {
  std::map<std::string, std::size_t> index;
  for (std::size_t i = 0; i < map.children.size(); ++i) {
    index.emplace(map.children[i].key, i);
  }
  return index;
}

// Node::member() with such an index, which it keeps up to date.
inline Node& member_of(Node* map, std::map<std::string, std::size_t>* index,
                       const std::string& key) {
  const auto [place, is_new] = index->emplace(key, map->children.size());
  if (is_new) {
    map->kind = Node::Kind::map;
    Node& added = map->children.emplace_back();
    added.key = key;
    added.where = map->where;
  }
  return map->children[place->second];
}

// Of a normalized boolean.
inline bool is_true(const Node& node) { return node.text == "true"; }

inline std::string join_path(const std::string& path, const std::string& key) {
  return path.empty() ? key : path + "." + key;
}

}  // namespace synod::compose
