// A volume as the catalog stores it, and what an app asks of it.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace synod::volumes {

// The catalog records the first three.
enum class Kind : std::uint8_t {
  named,
  anonymous,   // of one instance, such as its image's VOLUME
  directory,   // a host path that an app writes to, which Synod never deletes
  persistent,  // its record is its instance's reservation
  host_path,   // any other bind mount
  share,       // on a file server
};

enum class State : std::uint8_t {
  creating,    // its first task is starting
  unverified,  // expected on its node, which has not confirmed that
  current,     // it exists, and must not be created again
  set_aside,   // superseded or given up; nothing is placed for it
  deleting,    // until its node confirms that
  lost,        // its node was removed
};

// One mount of an app.
struct Claim {
  Kind kind = Kind::named;
  std::string name;  // of a bind mount its path; of a share its kernel module
  bool writes = true;
  std::vector<std::string> targets = {};  // in the container: "/data"

  friend bool operator==(const Claim&, const Claim&) = default;
};

struct Owner {
  enum class Kind : std::uint8_t { nobody, app, job, project };
  Kind kind = Kind::nobody;
  std::string name = {};  // "shop/db", a job's id, or a project's group "shop"

  friend bool operator==(const Owner&, const Owner&) = default;
};

// Equal names on two nodes are two volumes.
struct Key {
  std::string node;  // the agent's id
  std::string name;

  friend auto operator<=>(const Key&, const Key&) = default;
};

struct Node {
  std::string id;
  std::string name;
  std::map<std::string, std::string> attributes = {};  // for constraints; empty: not known

  friend bool operator==(const Node&, const Node&) = default;
};

struct Volume {
  std::string id = {};  // never reused
  Kind kind = Kind::named;
  std::string name = {};
  // "/shop". "/": of apps outside folders. Empty: the first app that writes to it decides.
  std::string name_space = {};
  Owner owner = {};
  Node node = {};
  State state = State::creating;
  bool is_written = true;            // else it has only what an image has put there
  std::set<std::string> users = {};  // its writers, "shop/db.1"; they outlive their apps
  std::int64_t backed_up_ms = 0;
  std::int64_t expires_ms = 0;  // of a record that no listing will remove

  Key key() const { return {node.id, name}; }
  bool is_live() const { return state <= State::current; }
  friend bool operator==(const Volume&, const Volume&) = default;
};

// An instance that mounts volumes.
struct User {
  std::string name;   // "shop/db.1"
  std::string place;  // as access control has it: "/shop/db"
  Owner owner;        // of what it creates
  // False if the name stands for containers on several nodes, as that of a global app does.
  bool has_one_node = true;
};

inline std::string app_of(const std::string& user) { return user.substr(0, user.rfind('.')); }
// Whether an app at that place means this volume by its name.
bool is_visible(const Volume& volume, const std::string& place);
std::string namespace_of(const std::string& place);

}  // namespace synod::volumes
