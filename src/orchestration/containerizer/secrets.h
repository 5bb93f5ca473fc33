// Which secrets a task or its executor is given, and how it finds them. Their values are had when
// it starts, and are in no plan that is written down.
//
// Source   Mesos 1.11, docs/secrets.md: `Secret` of the types REFERENCE and VALUE.
// Purity   Functions of their arguments.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace mesos::v1 {
class CommandInfo;
class ContainerInfo;
class Secret;
class Volume;
}  // namespace mesos::v1

namespace synod::containerizer {

struct Plan;
struct Request;

struct SecretWish {
  std::string source;    // "shop/db-password"
  std::string variable;  // its value is this variable's; or
  std::string path;      // it is a file there, below the sandbox
  // What the framework has sent with the task: then nobody is asked, and `source` is empty.
  std::optional<std::string> value = std::nullopt;
  bool is_pull_config = false;     // for the agent, which pulls the image; the task never sees it
  std::string name_in_files = {};  // its value goes into files of the task (task_files.h)
};

struct SecretWishes {
  std::string framework;
  std::string task;   // for whom the master is asked
  std::string owner;  // who reads the files; empty: the agent's own user
  std::vector<SecretWish> wishes;
};

// Precondition: nothing of it is refused by these.
SecretWishes secrets_of(const Request& request, const std::string& owner);
// Those that the plan's files name. Secrets at absolute paths become such files.
void add_file_secrets(Plan& plan);
std::optional<std::string> unsupported_secrets(const ::mesos::v1::CommandInfo& command);
std::optional<std::string> unsupported_secret(const ::mesos::v1::Volume& volume, bool has_image);
std::optional<std::string> unsupported_source(const ::mesos::v1::Secret& secret);
bool is_secret(const ::mesos::v1::Volume& volume);

// Before the names of secrets, and of a framework's variables, in the environment of an executor or
// shim, which gives them to the command alone: neither it nor what it runs as root sees LD_PRELOAD.
inline constexpr char secret_variable_prefix[] = "SYNOD_SECRET_";
// Where a container with an image finds its files.
inline constexpr char secrets_in_image[] = "/run/synod-secrets";

}  // namespace synod::containerizer
