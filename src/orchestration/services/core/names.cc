#include "orchestration/services/core/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "platform/base/input_limits.h"
#include "platform/base/text/strings.h"

namespace synod::services::core {
namespace {

constexpr std::size_t label_size_max = 63;  // of names of hosts

bool is_label(std::string_view label) {
  if (label.empty() || label.size() > label_size_max || label.front() == '-' ||
      label.back() == '-') {
    return false;
  }
  return std::all_of(label.begin(), label.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  });
}

}  // namespace

std::optional<std::string> wrong_with_name(std::string_view name) {
  if (name.size() > limits::app_name.value) {
    return limits::past(limits::app_name);
  }
  for (const std::string_view element : text::split(name, '/')) {
    for (const std::string_view label : text::split(element, '.')) {
      if (!is_label(label)) {
        return "the name \"" + std::string(name) +
               "\" must be 1 to 63 of a-z, 0-9 and -, and begin and end with a letter or digit; "
               "slashes separate namespaces";
      }
    }
  }
  const std::string last = last_of(name);
  if (last == "restart" || last == "tasks" || last == "versions") {
    return "the name must not end with \"" + last + "\", which is reserved in API paths";
  }
  return std::nullopt;
}

std::string absolute_name(std::string_view written, std::string_view group) {
  std::vector<std::string_view> elements;
  const auto go = [&elements](std::string_view path) {
    for (const std::string_view element : text::split(path, '/')) {
      if (element == ".." && !elements.empty()) {
        elements.pop_back();
      } else if (!element.empty() && element != "." && element != "..") {
        elements.push_back(element);
      }
    }
  };
  if (!written.starts_with('/')) {
    go(group);
  }
  go(written);
  return fmt::to_string(fmt::join(elements, "/"));
}

std::string group_of(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  return slash == std::string_view::npos ? "" : std::string(name.substr(0, slash));
}

std::string last_of(std::string_view name) {
  const std::size_t slash = name.rfind('/');
  return std::string(slash == std::string_view::npos ? name : name.substr(slash + 1));
}

bool is_within(std::string_view name, std::string_view group) {
  return group.empty() || name == group ||
         (name.starts_with(group) && name.size() > group.size() && name[group.size()] == '/');
}

std::string as_word(std::string_view name) {
  std::string word(name);
  std::replace(word.begin(), word.end(), '/', '_');
  return word;
}

std::string from_word(std::string_view word) {
  std::string name(word);
  std::replace(name.begin(), name.end(), '_', '/');
  return name;
}

std::string app_of_task(std::string_view task_id) {
  for (int i = 0; i < 2; ++i) {
    task_id = task_id.substr(0, std::min(task_id.rfind('.'), task_id.size()));
  }
  return from_word(task_id);
}

}  // namespace synod::services::core
