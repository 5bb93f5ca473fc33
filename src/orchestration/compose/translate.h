// A project as Synod's apps: one for each service, in the JSON of docs/app-spec.md.
//
// Errors  invalid_argument, with a line for everything that Synod cannot do as it is written.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "orchestration/compose/load.h"
#include "orchestration/compose/placement.h"
#include "platform/json/value.h"

namespace synod::compose {

// Labels of each app.
inline constexpr char project_label[] = "compose.project";
inline constexpr char service_label[] = "compose.service";
inline constexpr char pin_label[] = "compose.agent";  // "FIELD=VALUE", if the app is pinned
// "ID NAME" of the agent that had its volumes when the app was created. The scheduler reads it.
inline constexpr char first_home_label[] = "compose.volumes_on";
inline constexpr char managers_label[] = "compose.managers";  // of `Placement::managers`
// "NAME=REVISION,...", so that a new value of a secret is a new version of the app.
inline constexpr char secrets_label[] = "compose.secrets";
// Counts up to make a new version of an app whose service is unchanged, but is to run again.
inline constexpr char reruns_label[] = "compose.reruns";
// What the tag of its `image` was resolved to. The app's image is then IMAGE@DIGEST.
inline constexpr char digest_label[] = "compose.digest";

// Differs for each creation of the service's containers, which keep their files until the next.
inline constexpr char created_label[] = "compose.created";
inline constexpr char isolated_label[] = "discovery.isolated";
// "held" or "detached", on the app of `synod compose run`.
inline constexpr char oneoff_label[] = "compose.oneoff";
// Of `restart: "no"`: the scheduler does not start it again after a fault of its machine.
inline constexpr char once_label[] = "compose.once";
// When `up --renew-anon-volumes` last gave it new ones. Their names have this number.
inline constexpr char renewed_label[] = "compose.renewed";
inline constexpr char moved_ports_label[] = "compose.moved_ports";  // "80=10080,..."
inline constexpr char portable_label[] = "compose.portable";
inline constexpr char replicated_label[] = "compose.replicated";

// What a volume is filled from.
struct Seed {
  std::string object;  // of the content store; "": it starts empty
  std::string sum;
};

struct Login {
  std::string secret;  // its name in the project
  std::string config;  // Docker's config.json; "": it stays as it is stored
};

struct Site {
  std::string group;  // of the apps: "/shop"
  bool is_stack = false;
  Placement placement = {};
  std::map<std::string, std::string> built_images = {};      // by service
  std::map<std::string, std::string> secret_revisions = {};  // by path; not derived from values
  std::map<std::string, std::string> former_volumes = {};    // as name_volumes returns them
  std::map<std::string, std::int64_t> reruns = {};           // by service
  std::map<std::string, std::string> digests = {};           // by service, of its image's tag
  std::map<std::string, std::string> created = {};           // by service
  std::map<std::string, std::string> first_homes = {};       // by service, as its label has it
  bool isolates_networks = false;
  std::map<std::string, std::string> layers = {};    // by service, the deployed key of its files
  std::map<std::string, std::int64_t> renewed = {};  // by service
  std::map<std::string, std::string> content = {};   // by path, its object in the content store
  std::map<std::string, Seed> seeds = {};            // by volume
  std::map<std::string, Login> logins = {};          // by service, for its image's registry
  std::map<int, int> moved_ports = {};               // published ones, by their numbers in the file
  // External secrets that a group above has, by the paths that they would have in this one.
  std::map<std::string, std::string> shared_secrets = {};
};

struct ServiceApp {
  std::string service;
  json::Value app;
};

struct PublishedPort {
  std::string service;
  std::string address;  // "": all of the node's
  int port = 0;
  std::string protocol;
  bool is_on_all_nodes = false;
};

// What access control must allow, in the words of `synod acl limit`.
struct Privileges {
  std::set<std::string> host_paths;
  std::set<std::string> data_directories;  // of those, the writable ones inside the project's
  std::set<std::string> capabilities;
  std::set<std::string> ports;
  std::set<std::string> users;   // that services name
  std::set<std::string> groups;  // of `group_add`
  bool is_privileged = false;
};

struct Translation {
  std::vector<ServiceApp> apps;                // each after those that it depends on
  std::map<std::string, std::string> secrets;  // to be stored, by path
  std::vector<PublishedPort> ports;
  Privileges privileges;
  std::set<std::string> ignored;             // keys
  std::set<std::string> with_docker_socket;  // services
};

Result<Translation> translate(const Project& project, const Files& files, const Site& site);

// "/shop/db-password" of a secret or external config of the model.
std::string secret_path(const std::string& group, const Node& resource);

}  // namespace synod::compose
