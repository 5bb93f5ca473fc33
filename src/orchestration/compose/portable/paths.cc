#include "orchestration/compose/portable/paths.h"

#include <fmt/format.h>

#include <algorithm>

#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "platform/base/checksum.h"
#include "platform/base/text/data_paths.h"
#include "platform/base/text/time_zone_files.h"

namespace synod::compose {
namespace {

bool is_bind(const Node& mount) { return mount["type"].text == "bind" && !is_docker_socket(mount); }

bool is_at_or_below(const std::string& top, const std::string& path) {
  return (path + "/").starts_with(top + "/");
}

class MountRewriter {
 public:
  MountRewriter(Project* project, std::string group, VolumePaths known, const Files& files,
                const RealPath& real_path)
      : project_(*project),
        group_(std::move(group)),
        files_(files),
        real_path_(real_path),
        volumes_(std::move(known)) {}

  PortablePaths run() {
    find_volumes();
    for (Node& service : project_.model.member("services").children) {
      if (Node* mounts = service.find("volumes")) {
        rewrite(&mounts->children);
      }
    }
    for (const Node& service : project_.model["services"].children) {
      for (const Node& mount : mounts_of(project_, service)) {
        note_use(service, mount);
      }
    }
    return paths_;
  }

 private:
  // "" unless it is a bind mount inside the project's directory.
  std::string own_path(const Node& mount) const {
    const std::string& top = project_.directory;
    const std::string source = absolute_in("/", mount["source"].text);
    return is_bind(mount) && top != "/" && is_within(top, source) ? "." + source.substr(top.size())
                                                                  : "";
  }

  bool is_file(const std::string& path) const {
    const std::string here = absolute_in(project_.directory, path);
    return files_.exists(here) && !files_.is_directory(here);
  }

  // The innermost; "" if there is none.
  std::string volume_around(const std::string& path) const {
    std::string found;
    for (const auto& [volume, is_one_file] : volumes_) {
      found = is_at_or_below(volume, path) ? volume : found;
    }
    return found;
  }

  // `path` itself if a link leads out of the project, which an upload rejects.
  std::string without_links(const std::string& path) const {
    const std::string top = real_path_(project_.directory);
    const std::string real = real_path_(absolute_in(project_.directory, path));
    return is_within(top, real) ? "." + real.substr(top.size()) : path;
  }

  // The name under which volumes know the same files. Other links stay unresolved, so that a volume
  // does not depend on where they lead in this checkout.
  std::string usual_name(const std::string& path) const {
    if (path.empty() || !volume_around(path).empty()) {
      return path;
    }
    const std::string real = without_links(path);
    std::string name = volumes_below(real).empty() ? path : real;
    for (const auto& [volume, is_one_file] : volumes_) {
      if (const std::string its = without_links(volume); is_at_or_below(its, real)) {
        name = volume + real.substr(its.size());
      }
    }
    return name;
  }

  void find_volumes() {
    for (auto& [path, is_one_file] : volumes_) {
      is_one_file =
          files_.exists(absolute_in(project_.directory, path)) ? is_file(path) : is_one_file;
    }
    std::set<std::pair<bool, std::string>> written;  // links last, parents first
    for (const Node& service : project_.model["services"].children) {
      for (const Node& mount : service["volumes"].children) {
        if (const std::string path = own_path(mount);
            !path.empty() && !is_true(mount["read_only"])) {
          written.emplace(without_links(path) != path, path);
        }
      }
    }
    for (const auto& [has_link, given] : written) {
      if (const std::string path = usual_name(given); volume_around(path).empty()) {
        volumes_[path] = is_file(path);
      }
    }
  }

  VolumePaths volumes_below(const std::string& path) const {
    VolumePaths below = volumes_;
    std::erase_if(below, [&path](const auto& one) { return !one.first.starts_with(path + "/"); });
    return below;
  }

  Node converted(Node mount, const std::string& path) {
    const std::string volume = volume_around(path);
    const std::string top = volume.empty() ? path : volume;
    PortablePath& made = paths_[top];
    made.is_file = volume.empty() ? is_file(path) : volumes_.at(volume);
    made.inner = volumes_below(top);
    mount.erase("bind");
    mount.set("type", volume.empty() ? "content" : "volume");
    mount.set("source", top);
    mount.member("volume").set("nocopy", "true");
    if (made.is_file || path != top) {
      mount.member("volume").set("subpath",
                                 path.substr((made.is_file ? path.rfind('/') : top.size()) + 1));
    }
    if (!volume.empty()) {
      made.kind = PortablePath::Kind::volume;
      made.volume = volume_of_path(group_, project_.name, volume, made.is_file);
      by_volume_[made.volume] = volume;
      project_.model.member("volumes").member(made.volume).set("name", made.volume);
      mount.set("source", made.volume);
      mount.set("project_path", volume);
    }
    return mount;
  }

  void rewrite(std::vector<Node>* mounts) {
    const std::vector<Node> written = *mounts;
    for (std::size_t i = 0; i < written.size(); ++i) {
      if (is_bind(written[i]) && text::is_time_zone_file(written[i]["source"].text)) {
        (*mounts)[i].set("read_only", "true");  // often forgotten, and writing needs a limit
      }
      const std::string path = usual_name(own_path(written[i]));
      // The translation rejects a source that is missing, and is not to be created.
      if (path.empty() || (!is_true(written[i]["bind"]["create_host_path"]) &&
                           !files_.exists(written[i]["source"].text))) {
        continue;
      }
      (*mounts)[i] = converted(written[i], path);
      // As through a bind mount, it sees what other containers write below it.
      const std::string outer = absolute_in("/", written[i]["target"].text);
      for (const auto& [inner, is_one_file] : volumes_below(path)) {
        const std::string target = outer + inner.substr(path.size());
        const auto hides_it = [&](const Node& other) {
          const std::string at = absolute_in("/", other["target"].text);
          return at.size() > outer.size() && is_at_or_below(at, target);
        };
        if (std::ranges::none_of(written, hides_it)) {
          mounts->emplace_back(converted(written[i], inner)).set("target", target);
        }
      }
    }
  }

  void note_use(const Node& service, const Node& mount) {
    using Kind = PortablePath::Kind;
    const std::string& source = mount["source"].text;
    if (is_bind(mount)) {
      PortablePath& path =
          paths_.try_emplace(source, PortablePath{Kind::of_each_node}).first->second;
      if (!is_true(mount["read_only"]) && text::may_hold_data(source) && !is_global(service) &&
          replicas_of(service) <= 1 && !written_directory(project_, service).empty()) {
        path.kind = Kind::of_one_node;
      }
    }
    if (const auto path = paths_.find(by_volume_.contains(source) ? by_volume_.at(source) : source);
        path != paths_.end()) {
      path->second.services.insert(service.key);
    }
  }

  Project& project_;
  const std::string group_;
  const Files& files_;
  const RealPath& real_path_;
  VolumePaths volumes_;
  PortablePaths paths_;
  std::map<std::string, std::string> by_volume_;  // paths
};

}  // namespace

bool needs_its_machine(const Project& project, bool is_stack) {
  const auto is_local = [&](const Node& mount) {
    return is_bind(mount) && (!is_stack || is_within(project.directory, mount["source"].text));
  };
  return std::ranges::any_of(project.model["services"].children, [&](const Node& service) {
    return is_built(service, is_stack) ||
           std::ranges::any_of(mounts_of(project, service), is_local);
  });
}

std::string volume_of_path(const std::string& group, const std::string& project,
                           const std::string& path, bool is_file) {
  constexpr std::size_t hint_size_max = 40;
  std::string prefix = group.substr(1);
  std::ranges::replace(prefix, '/', '_');
  return fmt::format("{}.{}-{:08x}", prefix,
                     path == "." ? "project" : id_of(path.substr(0, hint_size_max)),
                     crc32c(0, project + (is_file ? " file " : " ") + path));
}

PortablePaths make_portable(Project* project, const std::string& group, const VolumePaths& known,
                            const Files& files, const RealPath& real_path) {
  project->is_portable = true;
  return MountRewriter(project, group, known, files, real_path).run();
}

}  // namespace synod::compose
