// A service's mounts, secrets and configs.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "orchestration/compose/draft.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/volume_names.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/time_zone_files.h"

namespace synod::compose {
namespace {

void add_bind(const Node& mount, Draft* draft, Json* volumes) {
  const std::string& source = mount["source"].text;
  const bool is_read_only = is_true(mount["read_only"]);
  const std::string& propagation = mount["bind"]["propagation"].text;
  if (is_docker_socket(mount)) {
    draft->translation.with_docker_socket.insert(draft->service.key);
    return draft->parameter("docker-api", mount["target"].text);
  }
  if (!propagation.empty() && propagation != "private" && propagation != "rprivate") {
    draft->reject(mount, "volumes.bind.propagation", "mounts cannot propagate to or from the node");
  }
  const bool is_here = (!draft->site.is_stack && !draft->project.is_portable) ||
                       is_within(draft->project.directory, source);
  // Until the project is placed, another path may still turn out to be a node's.
  const bool must_be_here = is_within(draft->project.directory, source) ||
                            (is_here && draft->site.placement.agent_of(draft->service.key));
  if (must_be_here && !is_true(mount["bind"]["create_host_path"]) && !draft->files.exists(source)) {
    draft->reject(mount, "volumes", "the source of the bind mount does not exist");
  }
  // A missing source is not created where only reading is allowed.
  const bool only_reads = is_read_only && (!is_here || draft->files.exists(source));
  if (!only_reads || !text::is_time_zone_file(source)) {
    draft->translation.privileges.host_paths.insert(source + (only_reads ? ":ro" : ""));
  }
  const std::string& top = draft->project.directory;
  if (!is_read_only && top != "/" && source != top && is_within(top, source) &&
      (draft->files.is_directory(source) || !draft->files.exists(source))) {
    draft->translation.privileges.data_directories.insert(source);
  }
  volumes->push(Json::object({{"containerPath", mount["target"].text},
                              {"hostPath", source},
                              {"mode", is_read_only ? "RO" : "RW"}}));
}

// In quotes, because a path may have a comma.
std::string paths_of(const Node& mount) {
  const std::string& subpath = mount["volume"]["subpath"].text;
  return fmt::format(R"("target={}")", mount["target"].text) +
         (subpath.empty() ? "" : fmt::format(R"(,"volume-subpath={}")", subpath));
}

void add_content(const Node& mount, Draft* draft) {
  // Only the files of the services that are being deployed have been read.
  if (const auto object = draft->site.content.find(mount["source"].text);
      object != draft->site.content.end()) {
    draft->parameter("mount", "type=content,source=" + object->second + "," + paths_of(mount));
  }
}

void add_volume(const Node& mount, Draft* draft) {
  const std::string& source = mount["source"].text;
  if (source.contains("{{")) {
    draft->reject(
        mount, "volumes",
        "only the templates .Task.Slot and .Service.Name are expanded in a volume's name");
  }
  const bool is_read_only = is_true(mount["read_only"]);
  const bool stays_empty = is_true(mount["volume"]["nocopy"]);
  if (source.empty()) {
    draft->parameter("mount", "type=volume,target=" + mount["target"].text +
                                  (is_read_only ? ",readonly" : "") +
                                  (stays_empty ? ",volume-nocopy" : ""));
  } else {
    if (const auto former = draft->site.former_volumes.find(source);
        former != draft->site.former_volumes.end()) {
      draft->list_in(former_volumes_label, source + "=" + former->second);
    }
    const Seed seed = draft->site.seeds.contains(source) ? draft->site.seeds.at(source) : Seed();
    if (!seed.object.empty() || !mount["volume"]["subpath"].text.empty()) {
      return draft->parameter(
          "mount", fmt::format("type=volume,source={},{}{}{}{}", source, paths_of(mount),
                               is_read_only ? ",readonly" : "", stays_empty ? ",volume-nocopy" : "",
                               seed.object.empty() ? ""
                                                   : ",volume-seed=" + seed.object +
                                                         ",volume-seed-sum=" + seed.sum));
    }
    draft->parameter("volume", source + ":" + mount["target"].text +
                                   (is_read_only ? ":ro" : ":rw") + (stays_empty ? ",nocopy" : ""));
  }
}

std::int64_t containers_that_mount(const Project& project, const std::string& volume) {
  std::int64_t count = 0;
  for (const Node& service : project.model["services"].children) {
    for (const Node& mount : mounts_of(project, service)) {
      if (mount["source"].text == volume && service["labels"][oneoff_label].is_null()) {
        count += std::clamp<std::int64_t>(replicas_of(service), 0, 2);
      }
    }
  }
  return count;
}

void add_tmpfs(const Node& mount, Draft* draft) {
  const Node& options = mount["tmpfs"];
  std::string value = mount["target"].text + (is_true(mount["read_only"]) ? ":ro" : ":rw");
  if (!options["size"].is_null()) {
    value += ",size=" + options["size"].text;
  }
  if (!options["mode"].is_null()) {
    value += fmt::format(",mode={:o}", number_or(options["mode"], 0));
  }
  if (const Node* of_volume = options.find("o")) {
    value += ",exec" + (of_volume->text.empty() ? "" : "," + of_volume->text);
    if (containers_that_mount(draft->project, mount["source"].text) > 1) {
      draft->reject(mount, "volumes",
                    "several containers cannot share a tmpfs volume; remove its driver_opts");
    }
  }
  draft->parameter("tmpfs", value);
}

// A password among the options becomes a secret, so that the app's definition does not show it.
std::string without_password(const Node& volume, Draft* draft, Json* files, Json* secrets) {
  std::string options = "," + volume["driver_opts"]["o"].text;
  const std::size_t begin = std::min(options.find(",password="), options.find(",pass="));
  if (begin == std::string::npos) {
    return options.substr(1);
  }
  std::string password;
  std::size_t end = options.find('=', begin) + 1;
  // Two commas stand for one.
  while (end < options.size() && (options[end] != ',' || options[end + 1] == ',')) {
    password += options[end];
    end += options[end] == ',' ? 2 : 1;
  }
  const std::string name = "volume-" + id_of(volume.key) + "-password";
  const std::string path = draft->site.group + "/" + name;
  if (!password.empty() && secrets->find(name) == nullptr) {
    draft->translation.secrets[path] = password;
    secrets->set(name, Json::object({{"source", path.substr(1)}}));
    files->push(
        Json::object({{"path", "/run/secrets/" + name}, {"mode", "0400"}, {"secret", name}}));
  }
  options.replace(begin, end - begin, password.empty() ? "" : ",passwordfile=/run/secrets/" + name);
  return options.erase(0, 1);
}

void add_network_volume(const Node& mount, Draft* draft, Json* files, Json* secrets) {
  const Node& volume = draft->project.model["volumes"][mount["source"].text];
  std::string value = fmt::format(R"(type=volume,"target={}"{}{})", mount["target"].text,
                                  is_true(mount["read_only"]) ? ",readonly" : "",
                                  is_true(mount["volume"]["nocopy"]) ? ",volume-nocopy" : "");
  if (volume["driver_opts"].children.empty()) {
    draft->reject(mount, "volumes.type", "must be bind, volume or tmpfs");
  }
  for (const Node& option : volume["driver_opts"].children) {
    value += fmt::format(
        R"(,"volume-opt={}={}")", option.key,
        option.key == "o" ? without_password(volume, draft, files, secrets) : option.text);
  }
  draft->parameter("mount", value);
}

void add_mounts(Draft* draft, Json* files, Json* secrets) {
  for (const Node& mount : draft->service["volumes"].children) {
    const Node& labels = draft->project.model["volumes"][mount["source"].text]["labels"];
    if (labels.children.size() > (labels[disposable_label].is_null() ? 0U : 1U)) {
      draft->ignore("volumes.labels");
    }
  }
  Json volumes = Json::array();
  for (const Node& mount : mounts_of(draft->project, draft->service)) {
    const std::string& type = mount["type"].text;
    if (!mount["target"].text.starts_with('/')) {
      draft->reject(mount, "volumes", "the path in the container must be absolute");
    } else if (type == "content" && draft->project.is_portable) {
      add_content(mount, draft);
    } else if (!mount["volume"]["subpath"].text.empty() &&
               ((type != "volume" && type != "disposable") || mount["source"].text.empty())) {
      draft->reject(mount, "volumes.volume.subpath", "needs a named volume without driver_opts");
    } else if (type == "bind") {
      add_bind(mount, draft, &volumes);
    } else if (type == "volume") {
      add_volume(mount, draft);
    } else if (type == "disposable") {
      draft->list_in(disposable_label, mount["source"].text);
      add_volume(mount, draft);
    } else if (type == "network") {
      add_network_volume(mount, draft, files, secrets);
    } else if (type == "tmpfs") {
      add_tmpfs(mount, draft);
    } else {
      draft->reject(mount, "volumes.type", "must be bind, volume or tmpfs");
    }
  }
  draft->container.set("volumes", volumes);
}

std::string content_of(const Node& resource, const std::string& kind, const Draft& draft) {
  const std::string path = kind + "." + resource.key;
  if (resource["file"].is_null()) {
    if (resource["content"].is_null() && !resource["environment"].is_null()) {
      draft.verdicts.reject(resource, path,
                            "the variable " + resource["environment"].text + " is not set");
    }
    return resource["content"].text;
  }
  auto content = draft.files.read(resource["file"].text);
  if (!content) {
    draft.verdicts.reject(resource["file"], path + ".file", content.error().message);
  }
  return std::move(content).value_or("");
}

// `use` is an item of the service's list `kind`.
Json file_of(const Node& use, const std::string& kind, Draft* draft, Json* secrets) {
  const Node& resource = draft->project.model[kind][use["source"].text];
  Json file = Json::object();
  file.set("path", absolute_in(kind == "secrets" ? "/run/secrets" : "/",
                               either(use["target"], use["source"]).text));
  file.set("mode", fmt::format("{:04o}", number_or(use["mode"], 0444)));
  if (!use["uid"].is_null() || !use["gid"].is_null()) {
    file.set("owner", fmt::format("{}:{}", use["uid"].is_null() ? "0" : use["uid"].text,
                                  use["gid"].is_null() ? "0" : use["gid"].text));
  }
  const bool is_external = is_true(resource["external"]);
  if (kind == "configs" && !is_external) {
    const std::string content = content_of(resource, kind, *draft);
    return is_utf8(content) && !content.contains('\0')
               ? file.set("content", content)
               : file.set("contentBase64", text::to_base64(content));
  }
  const std::string path = secret_path(draft->site.group, resource);
  if (!is_external && !draft->translation.secrets.contains(path)) {
    draft->translation.secrets[path] = content_of(resource, kind, *draft);
  }
  const std::string name = path.substr(path.rfind('/') + 1);
  const auto& shared = draft->site.shared_secrets;
  secrets->set(
      name, Json::object({{"source", (shared.contains(path) ? shared.at(path) : path).substr(1)}}));
  return file.set("secret", name);
}

}  // namespace

void add_storage(Draft* draft) {
  Json files = Json::array();
  Json secrets = Json::object();
  add_mounts(draft, &files, &secrets);
  for (const std::string kind : {"secrets", "configs"}) {
    for (const Node& use : draft->service[kind].children) {
      files.push(file_of(use, kind, draft, &secrets));
    }
  }
  if (!files.items().empty()) {
    draft->app.set("files", files).set("secrets", secrets);
  }
  std::vector<std::string> revisions;
  for (const auto& [name, secret] : secrets.members()) {
    const auto known = draft->site.secret_revisions.find(draft->site.group + "/" + name);
    if (known != draft->site.secret_revisions.end()) {
      revisions.push_back(name + "=" + known->second);
    }
  }
  if (!revisions.empty()) {
    draft->labels.set(secrets_label, fmt::format("{}", fmt::join(revisions, ",")));
  }
}

}  // namespace synod::compose
