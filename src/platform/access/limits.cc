#include "platform/access/limits.h"

#include <algorithm>
#include <charconv>

#include "platform/access/owned_paths.h"
#include "platform/access/rights.h"

namespace synod::access {
namespace {

constexpr int limits_format = 1;
constexpr std::string_view read_only_mark = ":ro";

std::vector<std::string> texts_in(const json::Value& json) {
  std::vector<std::string> texts;
  for (const json::Value& item : json.items()) {
    texts.emplace_back(item.as_string());
  }
  return texts;
}

json::Value to_json(const std::vector<std::string>& texts) {
  json::Value list = json::Value::array();
  for (const std::string& text : texts) {
    list.push(text);
  }
  return list;
}

bool is_read_only(std::string_view host_path) { return host_path.ends_with(read_only_mark); }

bool is_owned(std::string_view host_path) { return host_path.ends_with(owned_mark); }

// Agents get the marked ones in a list of their own.
std::vector<std::string> without_owned_marks(std::vector<std::string> host_paths) {
  for (std::string& entry : host_paths) {
    entry.resize(is_owned(entry) ? path_in(entry).size() : entry.size());
  }
  return host_paths;
}

// Only that list may mark a path: a team may choose a name that ends like the mark.
std::vector<std::string> host_paths_in(const json::Value& walls) {
  std::vector<std::string> entries = texts_in(walls["host_paths"]);
  std::erase_if(entries, is_owned);
  for (const std::string& path : texts_in(walls["owned_paths"])) {
    entries.push_back(path + std::string(owned_mark));
  }
  return entries;
}

struct PortSpan {
  std::uint16_t first = 0;
  std::uint16_t last = 0;
};

std::optional<PortSpan> port_span_from(std::string_view text) {
  const auto read = [](std::string_view digits, std::uint16_t* port) {
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), *port);
    return error == std::errc() && end == digits.data() + digits.size() && *port != 0;
  };
  const std::size_t dash = text.find('-');
  PortSpan span;
  const bool is_read = read(text.substr(0, dash), &span.first) &&
                       read(dash == text.npos ? text : text.substr(dash + 1), &span.last);
  return is_read && span.first <= span.last ? std::optional(span) : std::nullopt;
}

bool covers_ports(const std::vector<std::string>& allowed, std::string_view wanted) {
  const auto inner = port_span_from(wanted);
  return inner && std::any_of(allowed.begin(), allowed.end(), [&](const std::string& text) {
           const auto outer = port_span_from(text);
           return outer && outer->first <= inner->first && inner->last <= outer->last;
         });
}

// What a place has of what its folder has.
void narrow(Walls* walls, const Limits& limits) {
  walls->root = walls->root && limits.root.value_or(true);
  walls->privileged = walls->privileged && limits.privileged.value_or(true);
  walls->userns = walls->userns && limits.userns.value_or(true);
  if (limits.capabilities) {
    std::erase_if(walls->capabilities, [&](const std::string& name) {
      return !std::ranges::contains(*limits.capabilities, name);
    });
  }
  if (limits.host_paths) {
    std::vector<std::string> left;
    for (const std::string& path : *limits.host_paths) {
      // "/srv/a/..:own:own" would leave its parent once one mark is removed.
      const bool has_two_marks = is_owned(path) && path_in(path_in(path)) != path_in(path);
      if (!has_two_marks &&
          covers(is_owned(path) ? owned_paths(walls->host_paths) : walls->host_paths, path_in(path),
                 is_read_only(path))) {
        left.push_back(path);
      }
    }
    walls->host_paths = std::move(left);
  }
  if (limits.ports) {
    std::vector<std::string> left = *limits.ports;
    std::erase_if(left, [&](const std::string& span) { return !covers_ports(walls->ports, span); });
    walls->ports = std::move(left);
  }
  if (limits.roles) {
    std::vector<std::string> left = *limits.roles;
    std::erase_if(
        left, [&](const std::string& role) { return !std::ranges::contains(walls->roles, role); });
    walls->roles = std::move(left);
  }
}

Result<std::optional<bool>> answer_in(const json::Value& json, const char* name) {
  const json::Value& value = json[name];
  if (value.is_null()) {
    return std::optional<bool>();
  }
  if (value.kind() != json::Value::Kind::boolean) {
    return Error{ErrorCode::invalid_argument, std::string(name) + " must be a boolean"};
  }
  return std::optional(value.as_bool());
}

Result<std::optional<std::vector<std::string>>> list_in(const json::Value& json, const char* name) {
  const json::Value& value = json[name];
  if (value.is_null()) {
    return std::optional<std::vector<std::string>>();
  }
  const auto& items = value.items();
  if (!value.is_array() || !std::all_of(items.begin(), items.end(), [](const json::Value& item) {
        return item.is_string() && !item.as_string().empty();
      })) {
    return Error{ErrorCode::invalid_argument, std::string(name) + " must be a list of strings"};
  }
  return std::optional(texts_in(value));
}

}  // namespace

std::string top_of(std::string_view place) {
  return std::string(place.substr(0, place.find('/', 1)));
}

std::optional<Walls> walls_of(const LimitsBook& book, const std::string& place) {
  if (place == "/") {
    return std::nullopt;
  }
  Walls walls;
  walls.place = place;
  walls.userns = true;  // a new namespace gets it with its user
  const std::string top = top_of(place);
  if (const auto own = book.places.find(top); own != book.places.end()) {
    const Limits& limits = own->second;
    walls.user = limits.run_as;
    walls.root = limits.root.value_or(is_root(walls.user));
    // Root on the host and root in a user namespace would take shared volumes from each other.
    walls.userns = limits.userns.value_or(walls.user.empty()) && !walls.root;
    walls.privileged = limits.privileged.value_or(false);
    walls.capabilities = limits.capabilities.value_or(std::vector<std::string>());
    walls.host_paths = limits.host_paths.value_or(std::vector<std::string>());
    walls.ports = limits.ports.value_or(std::vector<std::string>());
    walls.roles = limits.roles.value_or(std::vector<std::string>());
  }
  for (std::size_t end = place.find('/', 1); end != std::string::npos;) {
    end = place.find('/', end + 1);
    if (const auto below = book.places.find(place.substr(0, end)); below != book.places.end()) {
      narrow(&walls, below->second);
    }
  }
  return walls;
}

std::optional<std::uint64_t> secret_bytes_max(const LimitsBook& book, std::string_view place) {
  for (const std::string& at : {top_of(place), std::string("/")}) {
    const auto found = book.places.find(at);
    if (const auto mib = found == book.places.end() ? std::nullopt : found->second.secrets_mib) {
      return static_cast<std::uint64_t>(*mib) << 20;
    }
  }
  return std::nullopt;
}

bool covers(const std::vector<std::string>& host_paths, std::string_view path, bool read_only) {
  return std::any_of(host_paths.begin(), host_paths.end(), [&](const std::string& allowed) {
    return (read_only || !is_read_only(allowed)) &&
           is_within(place_of_app(path), place_of_app(path_in(allowed)));
  });
}

bool is_port_range(std::string_view text) { return port_span_from(text).has_value(); }

bool may_publish(const Walls& walls, std::uint32_t port) {
  return covers_ports(walls.ports, std::to_string(port));
}

bool is_root(std::string_view user) {
  const std::string_view name = user.substr(0, user.find(':'));
  return name == "root" || (!name.empty() && name.find_first_not_of('0') == std::string::npos);
}

std::string to_text(const Walls& walls) {
  return json::to_string(
      json::Value::object({{"place", walls.place},
                           {"user", walls.user},
                           {"root", walls.root},
                           {"userns", walls.userns},
                           {"privileged", walls.privileged},
                           {"capabilities", to_json(walls.capabilities)},
                           {"host_paths", to_json(without_owned_marks(walls.host_paths))},
                           {"owned_paths", to_json(owned_paths(walls.host_paths))},
                           {"ports", to_json(walls.ports)},
                           {"roles", to_json(walls.roles)},
                           {"framework_names_user", walls.framework_names_user}}));
}

Result<Walls> walls_from(std::string_view text) {
  SYNOD_TRY_ASSIGN(const json::Value json, json::parse(text));
  if (!json.is_object() || json["place"].as_string().empty()) {
    return Error{ErrorCode::malformed, "these are not valid limits for a path"};
  }
  Walls walls;
  walls.place = json["place"].as_string();
  walls.user = json["user"].as_string();
  walls.root = json["root"].as_bool();
  walls.userns = json["userns"].as_bool();
  walls.privileged = json["privileged"].as_bool();
  walls.capabilities = texts_in(json["capabilities"]);
  walls.host_paths = host_paths_in(json);
  walls.ports = texts_in(json["ports"]);
  walls.roles = texts_in(json["roles"]);
  walls.framework_names_user = json["framework_names_user"].as_bool();
  return walls;
}

json::Value to_json(const std::string& place, const Limits& limits) {
  json::Value json = json::Value::object({{"place", place}});
  if (!limits.run_as.empty()) {
    json.set("run_as", limits.run_as);
  }
  if (limits.root) {
    json.set("root", *limits.root);
  }
  if (limits.privileged) {
    json.set("privileged", *limits.privileged);
  }
  if (limits.capabilities) {
    json.set("capabilities", to_json(*limits.capabilities));
  }
  if (limits.host_paths) {
    json.set("host_paths", to_json(*limits.host_paths));
  }
  if (limits.ports) {
    json.set("ports", to_json(*limits.ports));
  }
  if (limits.roles) {
    json.set("roles", to_json(*limits.roles));
  }
  if (limits.allow_from) {
    json.set("allow_from", to_json(*limits.allow_from));
  }
  if (limits.reaches) {
    json.set("reaches", to_json(*limits.reaches));
  }
  if (limits.userns) {
    json.set("userns", *limits.userns);
  }
  if (limits.secrets_mib) {
    json.set("secrets_mib", *limits.secrets_mib);
  }
  return json;
}

Result<Limits> limits_from(const json::Value& json) {
  Limits limits;
  limits.run_as = json["run_as"].as_string();
  SYNOD_TRY_ASSIGN(limits.root, answer_in(json, "root"));
  SYNOD_TRY_ASSIGN(limits.userns, answer_in(json, "userns"));
  SYNOD_TRY_ASSIGN(limits.privileged, answer_in(json, "privileged"));
  SYNOD_TRY_ASSIGN(limits.capabilities, list_in(json, "capabilities"));
  SYNOD_TRY_ASSIGN(limits.host_paths, list_in(json, "host_paths"));
  SYNOD_TRY_ASSIGN(limits.ports, list_in(json, "ports"));
  SYNOD_TRY_ASSIGN(limits.roles, list_in(json, "roles"));
  SYNOD_TRY_ASSIGN(limits.allow_from, list_in(json, "allow_from"));
  SYNOD_TRY_ASSIGN(limits.reaches, list_in(json, "reaches"));
  if (const json::Value& mib = json["secrets_mib"]; !mib.is_null()) {
    if (mib.as_int(-1) < 0 || mib.as_int() > INT32_MAX) {
      return Error{ErrorCode::invalid_argument, "secrets_mib must be a whole number"};
    }
    limits.secrets_mib = mib.as_int();
  }
  return limits;
}

std::string record_of(const LimitsBook& book) {
  json::Value places = json::Value::array();
  for (const auto& [place, limits] : book.places) {
    places.push(to_json(place, limits));
  }
  return json::to_string(json::Value::object({{"format", limits_format},
                                              {"has_former", book.has_former},
                                              {"next_user", book.next_user},
                                              {"places", std::move(places)}}));
}

Status take_limits(LimitsBook* book, ByteView data) {
  const auto read = [&]() -> Result<LimitsBook> {
    SYNOD_TRY_ASSIGN(const json::Value json, json::parse(data));
    if (json["format"].as_int() != limits_format) {
      return Error{ErrorCode::unsupported, "the limits have an unknown format"};
    }
    LimitsBook made;
    made.has_former = json["has_former"].as_bool();
    made.next_user = static_cast<std::uint32_t>(json["next_user"].as_int());
    for (const json::Value& one : json["places"].items()) {
      SYNOD_TRY_ASSIGN(made.places[std::string(one["place"].as_string())], limits_from(one));
    }
    return made;
  }();
  if (!read) {
    book->is_unreadable = true;
    return read.error();
  }
  *book = *read;
  return {};
}

}  // namespace synod::access
