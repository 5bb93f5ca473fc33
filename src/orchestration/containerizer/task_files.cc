#include "orchestration/containerizer/task_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "orchestration/containerizer/confinement.h"
#include "orchestration/containerizer/preparation.h"
#include "orchestration/containerizer/shell_word.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/translate/file_template.h"
#include "platform/base/text/data_paths.h"

namespace synod::containerizer {
namespace {

// Of all files of a task, after their templates are expanded: they may lie in memory.
constexpr std::size_t rendered_size_max = 4 << 20;
constexpr std::size_t anonymous_volumes_max = 64;

// $1 the mode, $2 the file, $3 its path in the sandbox.
constexpr char placing_script[] = R"sh(set -e
PATH=/usr/local/bin:/usr/bin:/bin
copy() { install -D -T -m "$1" -- "$2" "./$3"; }
link() { chmod "$1" "$2"; mkdir -p -- "$(dirname -- "./$3")"; ln -sfT -- "$2" "./$3"; }
)sh";

struct RenderedFile {
  std::string content;
  bool holds_secret = false;
};

std::map<std::string, std::string> template_values(const Options& options, const Request& request,
                                                   const Plan& plan) {
  std::map<std::string, std::string> values = options.node_facts;
  values.insert(plan.setup.values.begin(), plan.setup.values.end());
  const auto& command = request.kind == RunKind::command ? request.tasks.front().command()
                                                         : request.executor.command();
  for (const auto& variable : command.environment().variables()) {
    if (variable.has_value()) {
      values["env." + variable.name()] = variable.value();
    }
  }
  for (const auto& [name, value] : plan.file_secrets) {
    values["secret." + name] = value;
  }
  return values;
}

Result<RenderedFile> render_file(const mesos::TaskFile& file,
                                 const std::map<std::string, std::string>& values) {
  using Kind = mesos::TaskFile::Kind;
  if (file.kind == Kind::content) {
    return RenderedFile{file.data, false};
  }
  if (file.kind == Kind::secret) {
    const auto value = values.find("secret." + file.data);
    if (value == values.end()) {
      return Error{ErrorCode::not_found, "the task has no secret " + file.data};
    }
    return RenderedFile{value->second, true};
  }
  SYNOD_TRY_ASSIGN(const auto names, translate::template_names(file.data));
  SYNOD_TRY_ASSIGN(std::string content,
                   translate::expand_template(file.data, values, rendered_size_max));
  const auto is_secret_name = [](const std::string& name) { return name.starts_with("secret."); };
  return RenderedFile{std::move(content), std::ranges::any_of(names, is_secret_name)};
}

// In the order of plan.setup.files. The plan forgets the secrets' values.
Result<std::vector<RenderedFile>> render_files(const Options& options, const Request& request,
                                               Plan& plan) {
  std::vector<RenderedFile> files;
  if (plan.setup.files.empty()) {
    return files;
  }
  const auto values = template_values(options, request, plan);
  plan.file_secrets.clear();
  std::size_t size = 0;
  for (const mesos::TaskFile& file : plan.setup.files) {
    auto rendered = render_file(file, values);
    if (!rendered) {
      return with_context("the file " + file.path, rendered.error());
    }
    size += rendered->content.size();
    if (size > rendered_size_max) {
      return Error{ErrorCode::too_large, "the task's files are larger than 4 MiB together"};
    }
    if (rendered->holds_secret && plan.memory.empty()) {
      return Error{ErrorCode::invalid_argument, "the file " + file.path + " names no known secret"};
    }
    files.push_back(std::move(*rendered));
  }
  return files;
}

std::string octal_mode(std::uint32_t mode) {
  return "0" + std::to_string(mode >> 6 & 7) + std::to_string(mode >> 3 & 7) +
         std::to_string(mode & 7);
}

// Docker would hide that part of a volume, and so lose what is written there.
bool is_in_a_mount(const Container& container, const std::string& path) {
  const auto covers = [&path](const auto& mount) {
    return mount.target.starts_with('/') && path_below(mount.target, path);
  };
  return std::ranges::any_of(container.mounts, covers) ||
         std::ranges::any_of(container.shares, covers) ||
         std::ranges::any_of(container.memory_mounts, covers) ||
         std::ranges::any_of(container.anonymous_volumes, covers);
}

// A volume there would hide what the agent mounts.
bool is_of_the_agent(const Options& options, const std::string& path) {
  const auto overlaps = [&path](const std::string& ours) {
    return path_below(path, ours) || path_below(ours, path);
  };
  return std::ranges::any_of(
      std::vector<std::string>{options.sandbox_directory, "/etc/hosts", "/proc", "/sys", "/dev"},
      overlaps);
}

}  // namespace

Status add_plain_files(const Options& options, const Request& request, Plan& plan) {
  SYNOD_TRY_ASSIGN(auto rendered, render_files(options, request, plan));
  std::string lines;
  for (std::size_t i = 0; i < rendered.size(); ++i) {
    const mesos::TaskFile& file = plan.setup.files[i];
    const bool in_memory = rendered[i].holds_secret;
    const std::string source =
        (in_memory ? plan.memory : state_directory(plan.sandbox)) + "/file-" + std::to_string(i);
    // Unlike a sandbox, the directory in memory lets other users pass.
    const std::uint32_t mode =
        in_memory ? file.mode.value_or(0400) & 0700 : file.mode.value_or(0644);
    lines += (in_memory ? "link " : "copy ") + octal_mode(mode) + " " + quoted(source) + " " +
             quoted(file.path) + "\n";
    plan.owned_files.push_back({source, std::move(rendered[i].content)});
  }
  if (!lines.empty()) {
    plan.process.env[files_script_variable] = placing_script + lines;
  }
  return {};
}

Status add_container_files(const Options& options, const Request& request,
                           const std::string& bundle, Plan& plan) {
  SYNOD_TRY_ASSIGN(auto rendered, render_files(options, request, plan));
  if (!rendered.empty()) {
    plan.directories.push_back(bundle + private_directory);
  }
  for (std::size_t i = 0; i < rendered.size(); ++i) {
    const mesos::TaskFile& file = plan.setup.files[i];
    Mount mount;
    mount.source = (rendered[i].holds_secret ? plan.memory : bundle + private_directory) +
                   "/file-" + std::to_string(i);
    mount.target = file.path;
    mount.read_only = true;
    mount.file = Mount::File{file.owner, octal_mode(file.mode.value_or(0444))};
    plan.private_files.push_back({mount.source, std::move(rendered[i].content)});
    plan.container->mounts.push_back(std::move(mount));
  }
  return {};
}

std::string owner_on_host(const Container& container, const User& user) {
  if (!container.id_map) {
    return std::to_string(user.uid) + ":" + std::to_string(user.gid);
  }
  const auto mapped = [](std::uint32_t id) { return id < IdMap::count ? id : 0; };
  return container.id_map->host_owner(mapped(user.uid), mapped(user.gid));
}

Status own_container_files(const ImageFiles& image, const User& user, Container& container) {
  for (Mount& mount : container.mounts) {
    if (!mount.file) {
      continue;
    }
    std::string& name = mount.file->owner;
    const auto owner =
        name.empty() ? Result<User>(user) : find_user(name, image.passwd, image.group);
    if (!owner) {
      return with_context("the owner of the file " + mount.target, owner.error());
    }
    name = owner_on_host(container, *owner);
  }
  return {};
}

Status add_anonymous_volumes(const Options& options, const json::Value& config,
                             const mesos::VolumeLabels& labels, const std::string& bundle,
                             Plan& plan) {
  Container& container = *plan.container;
  const bool keeps_declared = !labels.instance.empty() && !labels.disposes_of_image_volumes;
  const bool rejects_declared =
      !labels.interchangeable_by.empty() && !labels.disposes_of_image_volumes;
  std::set<std::string> declared;
  for (const auto& [path, ignored] : config["Volumes"].members()) {
    if (const auto relative = path_below("/", path);
        relative && (container.is_docker || keeps_declared || rejects_declared)) {
      declared.insert("/" + *relative);
    }
  }
  if (declared.size() + container.anonymous_volumes.size() > anonymous_volumes_max) {
    return Error{ErrorCode::too_large, "a container has at most " +
                                           std::to_string(anonymous_volumes_max) +
                                           " anonymous volumes, those of its image included"};
  }
  const auto append = [&plan](const char* variable, const char* comma, const std::string& item) {
    std::string& list = plan.process.env[variable];
    list += (list.empty() ? "" : comma) + item;
  };
  // Outside Compose, to ask for an anonymous volume is to ask for a temporary one.
  const bool keeps_asked = !labels.instance.empty() && !labels.app.empty();
  const std::size_t asked = container.anonymous_volumes.size();
  for (const std::string& path : declared) {
    if (!is_in_a_mount(container, path) && !is_of_the_agent(options, path)) {
      if (rejects_declared) {
        return Error{ErrorCode::invalid_argument,
                     fmt::format("with {}, the data in the image's VOLUME {} would be lost. If it "
                                 "is only a cache, add the label {}=disposable",
                                 labels.interchangeable_by, path, text::image_volumes_label)};
      }
      container.anonymous_volumes.emplace_back().target = path;
      if (!keeps_declared && !labels.disposes_of_image_volumes) {
        append("SYNOD_IMAGE_VOLUMES", ", ", path);
      }
    }
  }
  std::vector<Mount> volumes = std::exchange(container.anonymous_volumes, {});
  for (std::size_t i = 0; i < volumes.size(); ++i) {
    if (i < asked ? keeps_asked : keeps_declared) {
      const std::string name =
          labels.anonymous_name("/" + path_below("/", volumes[i].target).value_or(""));
      volumes[i].source = volume_directory(options.work_dir, name);
      volumes[i].is_named = true;
      append("SYNOD_KEPT_VOLUMES", ",", name);
      continue;
    }
    volumes[i].source = bundle + private_directory + "/volume-" + std::to_string(i);
    volumes[i].is_anonymous = true;
    plan.directories.push_back(volumes[i].source);
  }
  // First, so that they hide no other mount where a link of the image leads to the same place.
  container.mounts.insert(container.mounts.begin(), volumes.begin(), volumes.end());
  return {};
}

}  // namespace synod::containerizer
