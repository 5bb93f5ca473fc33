#include "orchestration/containerizer/compose_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/keep_layer.sh.h"
#include "orchestration/containerizer/network.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/share_network.sh.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/containerizer/volumes/alias.h"
#include "orchestration/containerizer/volumes/mount_points.h"
#include "orchestration/containerizer/volumes/superseded.h"
#include "orchestration/mesos/v1.h"
#include "platform/access/limits.h"
#include "platform/access/rights.h"
#include "platform/base/checksum.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/time_zone_files.h"
#include "platform/json/value.h"
#include "platform/ports/sockets/link_groups.h"

namespace synod::containerizer {
namespace {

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

// Any framework can write the label; only a master gives the limits.
std::string place_of_service(const Request& request, const mesos::VolumeLabels& labels) {
  const auto walls = access::walls_from(request.walls);
  return walls ? walls->place : labels.app;
}

// A writer whose scheduler does not require the current copy makes this one current again.
std::string superseded_lines(const Options& options, const Mount& mount,
                             const std::set<std::string>& existing) {
  if (!mount.is_named && (!is_of_host(mount) || mount.file || mount.is_anonymous)) {
    return "";
  }
  const std::string name = mount.is_named ? mount.source.substr(mount.source.rfind('/') + 1)
                                          : access::place_of_app(mount.source);
  const std::string note =
      quoted(options.work_dir + "/" + superseded_note(mount.is_named ? "volumes/" + name : name));
  if (!existing.contains(current_copy_mark + name)) {
    return mount.read_only ? "" : fmt::format("[ ! -e {0} ] || rm -f -- {0}\n", note);
  }
  return fmt::format(
      "[ ! -e {0} ] || {{ read -r newer <{0}; refuse \"$newer has a newer copy of \"{1}\". To use "
      "that: synod volume move APP $newer\"; }}\n",
      note, quoted(name));
}

void use_aliases(const Options& options, const std::set<std::string>& existing,
                 Container& container) {
  for (const std::string& alias : existing) {
    for (Mount& mount : container.mounts) {
      if (mount.is_named && is_alias_of(alias, mount.source.substr(mount.source.rfind('/') + 1))) {
        mount.source = volume_directory(options.work_dir, alias);
      }
    }
    for (ContentNeed& need : container.objects) {
      if (!need.volume.empty() && is_alias_of(alias, need.volume)) {
        need.volume = alias;
      }
    }
  }
}

}  // namespace

Status add_service_network(const Options& options, const Request& request, Plan& plan) {
  if (!plan.container || !plan.container->labels.contains(network_owner_label)) {
    return {};
  }
  Container& container = *plan.container;
  const std::string& owner = container.labels.at(network_owner_label);
  const std::string place =
      request.tasks.empty()
          ? ""
          : place_of_service(request, mesos::volume_labels_of(request.tasks.front()));
  const std::string group = place.substr(0, place.rfind('/'));
  if (group.empty() || owner.contains('/') || container.network != Container::Network::none) {
    return Error{ErrorCode::invalid_argument,
                 "only a Compose service can share the network of another, within its project"};
  }
  const std::string& id = request.key.container_id;
  const std::string provisioner = provisioner_directory(options.work_dir);
  // It is pinned, recorded and removed as the network of a task without an image.
  GroupNetwork network =
      group_network(id, provisioner + "/network/" + task_networks_directory + "/" + id, {}, "");
  network.script = std::string(share_network_sh) + ": >" +
                   quoted(group_networks_directory + ("/" + id)) + " && share_network";
  for (const std::string& word :
       {options.runtime, provisioner + "/containers", group + "/" + owner,
        network.file.substr(network.file.rfind('/') + 1), network.directory}) {
    network.script += " " + quoted(word);
  }
  container.joined_network = network.file;
  plan.network = std::move(network);
  return {};
}

std::string require_data(const Options& options, const Request& request, Container& container) {
  std::set<std::string> existing;
  const auto& task =
      request.tasks.empty() ? ::mesos::v1::TaskInfo::default_instance() : request.tasks.front();
  for (const auto& label : task.labels().labels()) {
    if (label.key() == text::existing_data_label) {
      existing.insert(
          access::place_of_app(label.value()).substr(label.value().starts_with('/') ? 0 : 1));
    }
  }
  use_aliases(options, existing, container);
  std::string lines = mount_point_lines("require_mount", options.work_dir, task, container);
  for (Mount& mount : container.mounts) {
    const std::string source = quoted(std::as_const(mount.source));
    const std::string name = mount.source.substr(mount.source.rfind('/') + 1);
    lines += superseded_lines(options, mount, existing);
    // The scheduler does not hear of a removal by this agent's own API.
    const std::string removed = quoted(options.work_dir + "/meta/volumes_removed/" + name);
    if (mount.is_named && existing.contains(name)) {
      mount.may_create = false;
      const std::string why =
          "the volume " + name +
          " is missing on this node. Restore or move it, or start empty with `synod volume rm`";
      lines += fmt::format("[ -d {} ] || [ -e {} ] || refuse {}\n", source, removed, quoted(why));
      lines += container.volumes_namespace.empty()
                   ? fmt::format("[ -d {0} ] || mkdir -p -m 755 -- {0}\n", source)
                   : "";
    } else if (mount.is_named && existing.contains("*") && name.contains(".anonymous.")) {
      const std::string why =
          "the cluster was restored or recovered, and another node may have the data of " +
          mount.target +
          ". Bring the surviving nodes back, and run `synod node set --all-returned`";
      lines += fmt::format("[ -d {} ] || refuse {}\n", source, quoted(why));
    } else if (is_of_host(mount) && !mount.file &&
               !(mount.is_host_path && text::is_time_zone_file(mount.source)) &&
               existing.contains(access::place_of_app(mount.source))) {
      mount.may_create = false;
      const std::string why = "the host path " + mount.source +
                              " does not exist on this node; only a deployment creates it, unless "
                              "the service has the label storage.shared=disposable";
      lines += "[ -e " + source + " ] || refuse " + quoted(why) + "\n";
    }
    lines += mount.is_named ? fmt::format("[ ! -e {0} ] || rm -f -- {0}\n", removed) : "";
  }
  return lines.empty() ? "" : refuse_script + lines;
}

std::string shared_name_files(const Plan& plan) {
  if (!plan.network || !plan.container || !plan.container->labels.contains(network_owner_label)) {
    return "";
  }
  const std::string from = quoted(plan.network->directory);
  return "ln -f " + from + "/hosts " + from + "/resolv.conf . || exit\n";
}

std::string link_group(const Options& options, const Request& request, const Container& container) {
  const auto label = [&request](std::string_view key) {
    for (const auto& one : request.tasks.front().labels().labels()) {
      if (one.key() == key) {
        return one.value();
      }
    }
    return std::string();
  };
  // As names::core::is_isolated, whose rules release what is held here.
  const bool is_isolated =
      !request.tasks.empty() &&
      (label("discovery.isolated") == "true" ||
       (!label("compose.project").empty() && !label("discovery.names").empty()));
  const std::uint32_t lasting =
      container.is_internal ? ports::internal_link_group : ports::isolated_link_group;
  const std::string line = "link_group=" + std::to_string(lasting) + "\n";
  if (!is_isolated) {
    return container.is_internal ? line : "";
  }
  const std::uint32_t held =
      lasting * ports::link_tags + ports::link_tag(request.tasks.front().task_id().value());
  return line + "held=" + quoted(options.work_dir + "/dataplane/" + ports::held_file) +
         "\n[ ! -e \"$held\" ] || link_group=" + std::to_string(held) +
         "\n[ ! -e \"$held\" ] || [ -s \"$held\" ] || echo >\"$held\"\n";
}

void add_docker_socket(const Request& request, const mesos::VolumeLabels& labels,
                       const std::string& directory, Plan& plan) {
  Container& container = *plan.container;
  if (container.docker_socket.empty()) {
    return;
  }
  const std::string place = place_of_service(request, labels);
  // Without access control, a proxy on the host's network serves all projects, as under Docker.
  const bool sees_all = request.walls.empty() && container.network == Container::Network::host;
  plan.process.env["SYNOD_DOCKER_API"] = sees_all ? "*" : place.size() > 1 ? place.substr(1) : "-";
  plan.directories.push_back(directory + private_directory);
  Mount mount;
  mount.source = directory + private_directory + docker_socket_file;
  mount.target = container.docker_socket;
  mount.file = Mount::File{"0:0", "0666"};
  container.mounts.push_back(std::move(mount));
}

void add_service_name(const Request& request, const mesos::VolumeLabels& labels,
                      const std::string& directory, Plan& plan) {
  if (!labels.app.empty() && plan.container && !plan.container->is_held &&
      plan.container->network != Container::Network::host) {
    plan.files.push_back({directory + "/service", place_of_service(request, labels) + "\n"});
  }
}

std::string kept_layer(const Options& options, const std::string& name_space,
                       const std::string& instance) {
  // "shop_db.1" also of "shop_db.1-r2", whose anonymous volumes were renewed.
  return provisioner_directory(options.work_dir) + "/kept/" +
         name_space.substr(name_space.empty() ? 0 : 1) + "@" +
         instance.substr(0, instance.find('-', instance.rfind('.')));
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
  // It travels as a label.
  const auto key = container.labels.find("synod.layer");
  if (key != container.labels.end() && !labels.instance.empty()) {
    const std::string layer = kept_layer(options, container.volumes_namespace, labels.instance);
    // Its files have the host's IDs.
    const std::string owner = container.id_map ? "-" + container.volumes_owner : "";
    const std::string version = key->second + "-" + image.id + owner;
    const std::string suffix = labels.may_overlap ? "@" + std::to_string(crc32c(0, version)) : "";
    plan.files.push_back({directory + "/layer",
                          std::string(keep_layer_sh) +
                              (container.is_held ? "borrow_layer " : "keep_layer ") +
                              quoted(layer) + " " + quoted(version) + " " + quoted(suffix) + "\n"});
  }
}

}  // namespace synod::containerizer
