#include "orchestration/containerizer/images/user.h"

#include <charconv>
#include <optional>

#include "platform/base/text/strings.h"

namespace synod::containerizer {

namespace {

std::optional<std::uint32_t> id_number(std::string_view text) {
  std::uint32_t number = 0;
  const char* end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, number);
  return !text.empty() && error == std::errc() && rest == end ? std::optional(number)
                                                              : std::nullopt;
}

// The first line whose name or number is that; with `fields_min` fields at least.
std::vector<std::string_view> find_line(const std::string& file, std::string_view wanted,
                                        std::size_t fields_min) {
  for (const std::string_view line : text::split(file, '\n')) {
    auto fields = text::split(line, ':');
    if (fields.size() >= fields_min && !wanted.empty() &&
        (fields[0] == wanted || fields[2] == wanted)) {
      return fields;
    }
  }
  return {};
}

std::vector<std::uint32_t> groups_with(const std::string& file, std::string_view member) {
  std::vector<std::uint32_t> groups;
  for (const std::string_view line : text::split(file, '\n')) {
    const auto fields = text::split(line, ':');
    if (fields.size() < 4) {
      continue;
    }
    for (const std::string_view name : text::split(fields[3], ',')) {
      if (const auto number = id_number(fields[2]); name == member && number) {
        groups.push_back(*number);
        break;
      }
    }
  }
  return groups;
}

}  // namespace

Result<User> find_user(const std::string& text, const std::string& passwd,
                       const std::string& group) {
  User user;
  const std::size_t colon = text.find(':');
  const std::string name = text.substr(0, colon);
  const auto line = find_line(passwd, name.empty() ? "0" : name, 6);
  if (!line.empty() && id_number(line[2]) && id_number(line[3])) {
    user.uid = *id_number(line[2]);
    user.gid = *id_number(line[3]);
    user.home = std::string(line[5]);
    if (colon == std::string::npos) {
      user.groups = groups_with(group, line[0]);
    }
  } else if (const auto number = id_number(name.empty() ? "0" : name)) {
    user.uid = *number;
  } else {
    return Error{ErrorCode::not_found, "the image has no user \"" + name + "\""};
  }
  if (colon == std::string::npos) {
    return user;
  }
  const std::string group_name = text.substr(colon + 1);
  const auto group_line = find_line(group, group_name, 3);
  const auto number = id_number(group_line.empty() ? std::string_view(group_name) : group_line[2]);
  if (!number) {
    return Error{ErrorCode::not_found, "the image has no group \"" + group_name + "\""};
  }
  user.gid = *number;
  return user;
}

}  // namespace synod::containerizer
