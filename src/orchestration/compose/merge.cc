#include "orchestration/compose/merge.h"

#include <map>

#include "orchestration/compose/keys.h"

namespace synod::compose {
namespace {

Form form_at(const std::string& pattern) {
  const Key* key = find_key(pattern);
  return pattern.empty() ? Form::section : key == nullptr ? Form::text : key->form;
}

std::string pattern_of_child(const std::string& pattern, Form form, const Node& child) {
  return join_path(pattern, form == Form::section ? child.key : "*");
}

bool is_joined(const std::string& pattern, Form form) {
  return form == Form::items || (form == Form::texts && !pattern.ends_with("check.test"));
}

// Items with the same identity are one.
std::string identity_of(const std::string& pattern, const Node& item) {
  if (!item.is_map()) {
    return item.text;
  }
  const std::string& target = item["target"].text;
  if (pattern.ends_with(".ports")) {
    return item["host_ip"].text + ":" + item["published"].text + ":" + target + "/" +
           item["protocol"].text;
  }
  if (pattern.ends_with(".env_file")) {
    return item["path"].text;
  }
  const std::string name = target.empty() ? item["source"].text : target;
  return name.starts_with('/') ? name
                               : (pattern.ends_with(".secrets") ? "/run/secrets/" : "/") + name;
}

void remove_repeats(Node* list, const std::string& pattern) {
  std::map<std::string, std::size_t> places;
  for (Node& item : std::exchange(list->children, {})) {
    const auto [place, is_new] = places.emplace(identity_of(pattern, item), list->children.size());
    (is_new ? list->children.emplace_back() : list->children[place->second]) = std::move(item);
  }
}

}  // namespace

void merge(Node* base, const Node& top, const std::string& pattern) {
  const Form form = form_at(pattern);
  const bool is_tagged = !top.tag.empty();
  if (top.is_null() && !is_tagged && form != Form::command && find_key(pattern) != nullptr) {
    return;
  }
  if (!is_tagged && base->is_map() && top.is_map()) {
    // An index pays only if many members are looked up.
    constexpr std::size_t few = 16;
    const bool are_many = top.children.size() > few;
    auto index = are_many ? index_of(*base) : std::map<std::string, std::size_t>();
    for (const Node& child : top.children) {
      merge(&(are_many ? member_of(base, &index, child.key) : base->member(child.key)), child,
            pattern_of_child(pattern, form, child));
    }
  } else if (!is_tagged && base->is_list() && top.is_list() && is_joined(pattern, form)) {
    base->children.append_range(top.children);
    remove_repeats(base, pattern);
  } else {
    const std::string key = base->key;
    *base = top;
    base->key = key;
  }
}

void settle(Node* node, const std::string& pattern) {
  const Form form = form_at(pattern);
  node->tag.clear();
  std::erase_if(node->children, [](const Node& child) { return child.tag == "!reset"; });
  if (node->is_list() && is_joined(pattern, form)) {
    remove_repeats(node, pattern);
  }
  for (Node& child : node->children) {
    settle(&child, pattern_of_child(pattern, form, child));
  }
}

}  // namespace synod::compose
