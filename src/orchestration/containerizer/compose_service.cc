#include "orchestration/containerizer/compose_service.h"

#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shell_word.h"
#include "platform/access/limits.h"
#include "platform/json/value.h"

namespace synod::containerizer {
namespace {

// Runs in the container's directory, before its files are mounted. An instance has one layer, which
// another `key` replaces. A layer that nobody uses is marked, and removed 30 days after that.
constexpr char kept_layer_script[] = R"sh(
keep_layer() {
  (umask 077 && mkdir -p -- "$layer") && exec 8<"${layer%/*}" && flock 8 || return
  earlier=
  [ ! -e "$layer/key" ] || read -r earlier <"$layer/key"
  if [ "$earlier" != "$key" ] || [ ! -d "$layer/upper" ]; then
    rm -rf --one-file-system -- "$layer/key" "$layer/upper" && mv upper "$layer/upper" &&
      printf '%s\n' "$key" >"$layer/key" || return
  fi
  rm -rf upper "$layer/unused" && ln -s -- "$layer/upper" upper &&
    printf '%s\n' "$PWD" >"$layer/holder" || return
  for other in "${layer%/*}"/*; do
    { read -r holder <"$other/holder" && [ -d "$holder" ]; } 2>/dev/null ||
      [ -e "$other/unused" ] || : >"$other/unused"
  done
  find "${layer%/*}" -mindepth 2 -maxdepth 2 -name unused -mtime +30 | while read -r mark; do
    rm -rf --one-file-system -- "${mark%/*}"
  done
  exec 8<&-
}
keep_layer
)sh";

std::string exposed_by(const ImageFiles& image) {
  const json::Value whole = json::parse(image.config).value_or({});
  std::string ports;
  for (const auto& [port, ignored] : whole["config"]["ExposedPorts"].members()) {
    constexpr std::size_t size_max = 1000;
    if (ports.size() + port.size() < size_max &&
        port.find_first_not_of("0123456789/tcpud") == std::string::npos) {
      ports += (ports.empty() ? "" : ",") + port;
    }
  }
  return ports;
}

}  // namespace

void add_docker_socket(const Request& request, const mesos::VolumeLabels& labels,
                       const std::string& directory, Plan& plan) {
  Container& container = *plan.container;
  if (container.docker_socket.empty()) {
    return;
  }
  // Any framework can write the label; only a master gives the limits.
  const auto walls = access::walls_from(request.walls);
  const std::string place = walls.ok() ? walls->place : labels.app;
  plan.process.env["SYNOD_DOCKER_API"] = place.size() > 1 ? place.substr(1) : "-";
  plan.directories.push_back(directory + private_directory);
  Mount mount;
  mount.source = directory + private_directory + docker_socket_file;
  mount.target = container.docker_socket;
  mount.file = Mount::File{"0:0", "0666"};
  container.mounts.push_back(std::move(mount));
}

void add_service_files(const Options& options, const ImageFiles& image, const Bundle& bundle,
                       const mesos::VolumeLabels& labels, const std::string& directory,
                       Plan& plan) {
  const Container& container = *plan.container;
  if (container.is_held) {
    std::string script = "exec \"$@\"";
    for (const std::string& word : bundle.arguments) {
      script += " " + quoted(word);
    }
    plan.private_files.push_back({directory + "/main", script + "\n"});
    plan.process.env["SYNOD_HOLD"] = "1";
  }
  if (labels.app.empty()) {
    return;
  }
  plan.process.env["SYNOD_EXPOSED"] = exposed_by(image);
  // It travels as a label, which agents of release 0.5.0 accept too.
  const auto key = container.labels.find("synod.layer");
  if (key != container.labels.end() && !labels.instance.empty()) {
    const std::string top =
        container.volumes_namespace.substr(container.volumes_namespace.empty() ? 0 : 1);
    const std::string layer =
        provisioner_directory(options.work_dir) + "/kept/" + top + "@" + labels.instance;
    // Its files have the host's IDs.
    const std::string owner = container.id_map ? "-" + container.volumes_owner : "";
    plan.files.push_back({directory + "/layer", "layer=" + quoted(layer) + " key=" +
                                                    quoted(key->second + "-" + image.id + owner) +
                                                    kept_layer_script});
  }
}

}  // namespace synod::containerizer
