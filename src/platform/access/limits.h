// What the tasks of a place may be on the machines that run them: as which Unix user, and whether
// they may have more there than that user has.
//
// Limits are set by who owns the folder above, and count for all that lies below: a place can have
// less than its folder, never more. The tasks of each top folder have a user of their own, so that
// two teams on one machine cannot read each other's files and processes.
//
// Source  docs/formats/rights.md (the record "limits").
// Purity  Plain values, and functions of their arguments.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"
#include "platform/json/value.h"

namespace synod::access {

// The name of the record.
inline constexpr char limits_node[] = "limits";

// What somebody has set for one place. What is not set counts as in the folder above; a top folder
// has none of it.
struct Limits {
  std::string run_as;  // of a top folder: a name, or a number; "": not set
  std::optional<bool> root;
  std::optional<bool> privileged;
  std::optional<std::vector<std::string>> capabilities;  // that may be added: "NET_ADMIN"
  std::optional<std::vector<std::string>> host_paths;    // that may be mounted: "/srv/shop:ro"
  std::optional<std::vector<std::string>> ports;  // that may be published: "8080", "9000-9100"
  std::optional<std::vector<std::string>> roles;  // whose reserved resources apps may use
  std::optional<std::int64_t> secrets_mib;        // of a top folder; of "/": the default for these
  std::optional<bool> userns;                     // containers may be root in a user namespace
  // Of a top folder (network/names/core/allow_rules.h): who else may connect to its tasks, and the
  // namespaces and link-local addresses to which they may connect.
  std::optional<std::vector<std::string>> allow_from;
  std::optional<std::vector<std::string>> reaches;

  friend bool operator==(const Limits&, const Limits&) = default;
};

// The whole record.
struct LimitsBook {
  // A newer release wrote it. What was known before counts on, and nothing is changed: which
  // numbers were given nobody knows.
  bool is_unreadable = false;
  // Whom tasks ran as when rights were switched on has been written down.
  bool has_former = false;
  std::uint32_t next_user = 0;  // of the range; 0: none was given yet
  std::map<std::string, Limits> places;

  friend bool operator==(const LimitsBook&, const LimitsBook&) = default;
};

// What counts for the tasks of one place.
struct Walls {
  std::string place;
  std::string user;  // whom they run as; "": nobody has been chosen yet
  bool root = false;
  bool privileged = false;
  std::vector<std::string> capabilities;
  std::vector<std::string> host_paths;
  // The framework's own user names somebody. Else it stands there for lack of another.
  bool framework_names_user = true;
  std::vector<std::string> ports = {};
  std::vector<std::string> roles = {};
  bool userns = false;

  friend bool operator==(const Walls&, const Walls&) = default;
};

// "/shop" of "/shop/web"; "/" of "/".
std::string top_of(std::string_view place);

// nullopt for "/", which belongs to no team.
std::optional<Walls> walls_of(const LimitsBook& book, const std::string& place);

// How many bytes of secrets the top folder of a place may store; nullopt: any number.
std::optional<std::uint64_t> secret_bytes_max(const LimitsBook& book, std::string_view place);

// Whether `path` may be mounted by one of these: "/srv/shop", "/srv/shop:ro".
bool covers(const std::vector<std::string>& host_paths, std::string_view path, bool read_only);

// Whether it is a port or a range of ports: "8080", "9000-9100".
bool is_port_range(std::string_view text);
// Whether tasks may publish this port of their machine.
bool may_publish(const Walls& walls, std::uint32_t port);

bool is_root(std::string_view user);

// Between servers of one cluster, and as an agent keeps it: JSON.
std::string to_text(const Walls& walls);
Result<Walls> walls_from(std::string_view text);

// The record, and one place of it as answers tell it.
std::string record_of(const LimitsBook& book);
Status take_limits(LimitsBook* book, ByteView data);
json::Value to_json(const std::string& place, const Limits& limits);
// Of an object with the members of Limits: what is null counts as not set.
Result<Limits> limits_from(const json::Value& json);

}  // namespace synod::access
