#include "orchestration/compose/interpolate.h"

#include "platform/base/input_limits.h"

namespace synod::compose {
namespace {

// Of the variable's name with which the text begins.
std::size_t name_size(std::string_view text) {
  std::size_t size = 0;
  for (; size < text.size(); ++size) {
    const char c = text[size];
    if (!(c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
          (size > 0 && c >= '0' && c <= '9'))) {
      break;
    }
  }
  return size;
}

// Of the brace that closes the one with which the text begins, or else of the last one.
std::size_t closing_brace(std::string_view text) {
  std::size_t open = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    open += text[at] == '{' ? 1 : 0;
    if (text[at] == '}' && --open == 0) {
      return at;
    }
  }
  return text.rfind('}');
}

Error bad_reference() {
  return Error{ErrorCode::invalid_argument,
               "has a ${ that is no valid reference to a variable; write $$ for a dollar sign"};
}

}  // namespace

Lookup lookup_in(const Variables& variables) {
  return [&variables](const std::string& name) {
    const auto it = variables.find(name);
    return it == variables.end() ? std::nullopt : std::optional(it->second);
  };
}

Result<std::string> Interpolator::value_of(const std::string& name, const Lookup& lookup) {
  const std::optional<std::string> value = lookup(name);
  if (!value) {
    unset_.insert(name);
    return std::string();
  }
  inserted_ += value->size();
  if (inserted_ > limits::document_size.value) {
    return Error{ErrorCode::too_large, "variables expand to too much data (limit document_size)"};
  }
  return used_[name] = *value;
}

Result<std::string> Interpolator::braced(std::string_view inner, const Lookup& lookup,
                                         std::size_t depth) {
  const std::string name(inner.substr(0, name_size(inner)));
  std::string_view rest = inner.substr(name.size());
  if (name.empty() || rest == ":") {
    return bad_reference();
  }
  if (rest.empty()) {
    return value_of(name, lookup);
  }
  const bool needs_content = rest[0] == ':';
  rest.remove_prefix(needs_content ? 1 : 0);
  const std::optional<std::string> value = lookup(name);
  const bool is_set = value && !(needs_content && value->empty());
  switch (rest[0]) {
    case '-': return is_set ? value_of(name, lookup) : expand(rest.substr(1), lookup, depth + 1);
    case '+': return is_set ? expand(rest.substr(1), lookup, depth + 1) : std::string();
    case '?':
      if (is_set) {
        return value_of(name, lookup);
      }
      return Error{ErrorCode::invalid_argument, "the variable " + name + " is required" +
                                                    (rest.size() > 1 ? ": " : "") +
                                                    std::string(rest.substr(1))};
    default: return bad_reference();
  }
}

Result<std::string> Interpolator::expand(std::string_view text, const Lookup& lookup,
                                         std::size_t depth) {
  if (depth > limits::document_depth.value) {
    return Error{ErrorCode::too_large, limits::past(limits::document_depth)};
  }
  std::string expanded;
  for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$')) {
    expanded += text.substr(0, at);
    text.remove_prefix(at + 1);
    if (text.starts_with('{')) {
      const std::size_t end = closing_brace(text);
      if (end == std::string_view::npos) {
        return bad_reference();
      }
      SYNOD_TRY_ASSIGN(const std::string value, braced(text.substr(1, end - 1), lookup, depth));
      expanded += value;
      text.remove_prefix(end + 1);
    } else if (const std::size_t size = name_size(text); size > 0) {
      SYNOD_TRY_ASSIGN(const std::string value,
                       value_of(std::string(text.substr(0, size)), lookup));
      expanded += value;
      text.remove_prefix(size);
    } else {
      expanded += '$';
      text.remove_prefix(text.starts_with('$') ? 1 : 0);
    }
  }
  return expanded.append(text);
}

Status Interpolator::expand_tree(Node* node, const Lookup& lookup, const std::string& path) {
  if (node->text.contains('$')) {
    auto expanded = expand(node->text, lookup);
    if (!expanded) {
      return fault(*node, path, expanded.error().message);
    }
    node->text = std::move(*expanded);
    node->is_plain = false;
  }
  for (Node& child : node->children) {
    SYNOD_TRY(expand_tree(&child, lookup, node->is_map() ? join_path(path, child.key) : path));
  }
  return {};
}

}  // namespace synod::compose
