#include "cli/apps/redact.h"

#include <algorithm>
#include <array>

#include "platform/base/text/strings.h"

namespace synod::cli {

bool is_secret(std::string_view field) {
  // Of an app, of a job, and of a pod or its containers.
  constexpr std::string_view of_pod = ".environment.";
  const std::size_t in_pod = field.starts_with("pod.") ? field.find(of_pod) : field.npos;
  const std::size_t start = field.starts_with("env.")       ? 4
                            : field.starts_with("run.env.") ? 8
                            : in_pod != field.npos          ? in_pod + of_pod.size()
                                                            : field.size();
  const std::string name = text::to_upper(field.substr(start));
  constexpr std::array<std::string_view, 7> marks = {"PASS",       "SECRET", "TOKEN", "KEY",
                                                     "CREDENTIAL", "AUTH",   "PWD"};
  return std::any_of(marks.begin(), marks.end(),
                     [&name](std::string_view mark) { return name.contains(mark); });
}

std::string without_passwords(std::string text) {
  constexpr std::string_view mark = "://";
  for (std::size_t at = text.find(mark); at != std::string::npos; at = text.find(mark, at)) {
    at += mark.size();
    const std::size_t end = std::min(text.find_first_of("/ \"'?#", at), text.size());
    const std::size_t host = text.rfind('@', end);
    const std::size_t colon = text.find(':', at);
    if (host != std::string::npos && host > at && colon < host) {
      text.replace(colon + 1, host - colon - 1, "...");
    }
  }
  return text;
}

json::Value without_secrets(const std::string& field, const json::Value& value) {
  if (value.is_object()) {
    json::Value object = json::Value::object();
    for (const auto& [name, member] : value.members()) {
      object.append_member(name, without_secrets(field + "." + name, member));
    }
    return object;
  }
  if (value.is_array()) {
    json::Value array = json::Value::array();
    for (const json::Value& item : value.items()) {
      array.push(without_secrets(field, item));
    }
    return array;
  }
  if (value.is_null()) {
    return value;
  }
  if (is_secret(field)) {
    return "(not shown)";
  }
  return value.is_string() ? json::Value(without_passwords(std::string(value.as_string()))) : value;
}

}  // namespace synod::cli
