// `synod init`: a commented app file to start from.
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "cli/client/named.h"
#include "orchestration/services/core/names.h"
#include "orchestration/services/validate.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/typed.h"

namespace synod::cli {
namespace {

// A line that begins with "# " and a lowercase word is an option: it works once uncommented.
constexpr char app_template[] =
    R"yaml(# Check this file with `synod validate`, preview it with `synod plan`, deploy it with `synod apply`.
# Every field is described in docs/app-spec.md.
id: "{name}"
instances: 2

# The command runs in a shell. It must listen on the port in $PORT0.
cmd: exec python3 -m http.server $PORT0

# The resources of each instance.
cpus: 0.1
mem: 128Mi

# The service port: other apps connect to it by name (see `synod names`).
portDefinitions:
  - port: 8000

# An instance receives traffic, and a rolling update continues, once this check passes.
healthChecks:
  - path: /
    intervalSeconds: 5

# Environment variables. The second one takes its value from `synod secret set`.
# env:
#   LOG_LEVEL: info
#   DB_PASSWORD: {{secret: db}}
# secrets:
#   db: {{source: /{name}/db-password}}

# Run the command in a container image.
# container:
#   docker:
#     image: python:3.12-slim

# Route a host name to this app through `synod ingress`.
# labels:
#   ingress: www.example.com

# Run at most one instance on each agent.
# constraints:
#   - [hostname, UNIQUE]

# Roll back when a new version makes no progress for two minutes.
# upgradeStrategy:
#   progressDeadlineSeconds: 120
#   autoRevert: true
)yaml";

// Never overwrites.
Status write_new_file(const std::string& path, const std::string& text) {
  std::FILE* file = std::fopen(path.c_str(), "wx");
  if (file == nullptr && errno == EEXIST) {
    return Error{ErrorCode::already_exists, path + " already exists"};
  }
  const bool written = file != nullptr && std::fputs(text.c_str(), file) >= 0;
  if (file == nullptr || std::fclose(file) != 0 || !written) {
    return Error{ErrorCode::internal,
                 "cannot write " + path + ": " + std::generic_category().message(errno)};
  }
  return {};
}

}  // namespace

int init_main(const std::vector<std::string>& arguments) {
  std::vector<std::string> names;
  std::string path;
  Flags flags("init");
  flags.path("file,-f", &path, "the file to write instead of NAME.yaml; - is standard output");
  flags.rest("NAME", &names, "the app's name (default: web)");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (names.size() > 1) {
    return fail("init", Error{ErrorCode::invalid_argument, "expected one name"}, "synod init web");
  }
  const std::string name = names.empty() ? "web" : plain_name(names.front());
  const auto problems = services::validate_spec(
      services::SpecKind::app, json::Value::object({{"id", "/" + name}, {"cmd", "true"}}));
  if (!problems.empty()) {
    return fail("init",
                Error{ErrorCode::invalid_argument,
                      "invalid name \"" + name + "\": " + problems.front().message},
                "synod init web");
  }
  const std::string text = fmt::format(app_template, fmt::arg("name", name));
  if (path == "-") {
    stdio::print("{}", text);
    return exit_success;
  }
  path = path.empty() ? services::core::last_of(name) + ".yaml" : path;
  if (const Status written = write_new_file(path, text); !written) {
    return fail("init", written.error());
  }
  stdio::println(" wrote {}; deploy it with: {}", path, as_typed("synod apply " + path));
  return exit_success;
}

}  // namespace synod::cli
