#include "coordination/coordinator/zookeeper/acl_names.h"

#include <algorithm>

namespace synod::coordinator {
namespace {

bool is_attribute(std::string_view name) {
  while (!name.empty() && name.front() == ' ') {
    name.remove_prefix(1);
  }
  while (!name.empty() && name.back() == ' ') {
    name.remove_suffix(1);
  }
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-';
  });
}

// The size of the first NAME=VALUE, up to what parts it from the next.
std::size_t size_of_first(std::string_view text) {
  bool quoted = false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '"') {
      quoted = !quoted;
    } else if (!quoted && (text[i] == ',' || text[i] == ';' || text[i] == '+')) {
      return i;
    }
  }
  return text.size();
}

void empty_impossible(zkwire::AclList& acl) {
  for (zkwire::Acl& entry : acl) {
    zkwire::Id& id = entry.id;
    if ((id.scheme == "x509" && !is_subject(id.id)) || (id.scheme == "sasl" && !is_login(id.id))) {
      id.id.clear();
    }
  }
}

}  // namespace

bool is_subject(std::string_view id) {
  for (;;) {
    const std::size_t size = size_of_first(id);
    const std::string_view first = id.substr(0, size);
    const std::size_t equals = first.find('=');
    if (equals == std::string_view::npos || !is_attribute(first.substr(0, equals))) {
      return false;
    }
    if (size == id.size()) {
      return true;
    }
    id.remove_prefix(size + 1);
  }
}

bool is_login(std::string_view id) {
  const std::size_t at = id.find('@');
  return at == std::string_view::npos ||
         (id.find_first_of("/@", at + 1) == std::string_view::npos &&
          std::count(id.begin(), id.begin() + static_cast<std::ptrdiff_t>(at), '/') <= 1);
}

void empty_impossible_names(zkwire::Request& request) {
  if (auto* create = std::get_if<zkwire::CreateRequest>(&request)) {
    empty_impossible(create->acl);
  } else if (auto* set = std::get_if<zkwire::SetAclRequest>(&request)) {
    empty_impossible(set->acl);
  } else if (auto* multi = std::get_if<zkwire::MultiRequest>(&request)) {
    for (zkwire::MultiPart& part : multi->parts) {
      if (auto* made = std::get_if<zkwire::CreateRequest>(&part.request)) {
        empty_impossible(made->acl);
      }
    }
  }
}

}  // namespace synod::coordinator
