#include "network/names/core/types.h"

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::names::core {

std::string to_string(const Version& version) {
  return std::to_string(version.epoch) + "." + std::to_string(version.serial);
}

Version version_of(std::string_view text) {
  Version version;
  const char* const end = text.data() + text.size();
  const auto epoch = std::from_chars(text.data(), end, version.epoch);
  if (epoch.ec != std::errc() || epoch.ptr == end || *epoch.ptr != '.') {
    return {};
  }
  const auto serial = std::from_chars(epoch.ptr + 1, end, version.serial);
  return serial.ec == std::errc() && serial.ptr == end ? version : Version();
}

std::ostream& operator<<(std::ostream& out, const Version& version) {
  return out << to_string(version);
}

const char* to_string(State state) {
  switch (state) {
    case State::starting: return "starting";
    case State::healthy: return "healthy";
    case State::unhealthy: return "unhealthy";
    case State::draining: return "draining";
    case State::replica: return "replica";
  }
  return "?";
}

State state_of(std::string_view word) {
  for (const State state : {State::healthy, State::unhealthy, State::draining, State::replica}) {
    if (word == to_string(state)) {
      return state;
    }
  }
  return State::starting;
}

std::string dotted_name(std::string_view app) {
  std::string name;
  while (!app.empty()) {
    const std::size_t slash = app.rfind('/');
    const std::size_t begin = slash == std::string_view::npos ? 0 : slash + 1;
    name += (name.empty() ? "" : ".") + std::string(app.substr(begin));
    app = app.substr(0, slash == std::string_view::npos ? 0 : slash);
  }
  return name;
}

std::string other_row(std::string_view name) {
  return "@" + [name] {
    std::string path;
    for (std::string_view rest = name; !rest.empty();) {
      const std::size_t dot = rest.rfind('.');
      const bool is_last = dot == std::string_view::npos;
      path += (path.empty() ? "" : "/") + std::string(rest.substr(is_last ? 0 : dot + 1));
      rest = rest.substr(0, is_last ? 0 : dot);
    }
    return path;
  }();
}

std::string former_label(std::string_view name) {
  constexpr std::size_t length_max = 24;
  std::string label;
  for (const char c : text::to_lower(name.substr(0, length_max))) {
    const bool is_usual = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
    label += is_usual ? c : '-';
  }
  while (label.ends_with('-')) {
    label.pop_back();
  }
  return label.substr(std::min(label.find_first_not_of('-'), label.size()));
}

std::string dashed_name(std::string_view app) {
  std::string name = dotted_name(app);
  std::replace(name.begin(), name.end(), '.', '-');
  return name;
}

std::string as_label(std::string_view task_id) {
  std::string label(task_id.substr(task_id.rfind('.') + 1));
  for (char& c : label) {
    c = c == '_' ? '-' : c;
  }
  return label;
}

}  // namespace synod::names::core
