#include "cli/projects/builder.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "cli/projects/build_context.h"
#include "orchestration/compose/build.h"
#include "orchestration/compose/builds/dockerfile.h"
#include "orchestration/compose/normalize.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/containerizer/images/reference.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "platform/machine/durable_files.h"

namespace synod::cli {
namespace {

Status run_buildah(Session& session, std::vector<std::string> arguments, bool is_quiet,
                   const compose::Variables& secrets = {}) {
  ports::ProcessSpec spec;
  spec.argv = std::move(arguments);
  spec.argv.insert(spec.argv.begin(), "buildah");
  spec.env = own_environment();
  spec.env.insert(secrets.begin(), secrets.end());
  spec.env.erase("SYNOD_TOKEN");
  spec.descriptors = {{2, ports::Descriptor::Kind::inherit, ""}};
  if (!is_quiet) {
    spec.descriptors.push_back({1, ports::Descriptor::Kind::inherit, ""});
  }
  std::fflush(stdout);
  ports::Processes& processes = session.machine().processes();
  const auto child = processes.spawn(session.lane(), spec);
  if (!child) {
    return child.error().code == ErrorCode::not_found
               ? Error{ErrorCode::not_found, "building needs buildah: apt install buildah"}
               : child.error();
  }
  std::optional<ports::ExitStatus> ended;
  const auto watch = processes.watch(session.lane(), (*child)->id(), [&](ports::ExitStatus status) {
    ended = status;
    session.machine().stop();
  });
  while (!ended) {
    if (!session.turn()) {
      static_cast<void>(processes.signal((*child)->id(), ports::signal_terminate));
      return Error{ErrorCode::closed, "interrupted"};
    }
  }
  return ended->code == 0 ? Status()
                          : Error{ErrorCode::internal, "buildah failed: " + to_string(*ended)};
}

// The content of the first that can be read; "" if none can.
std::string first_readable(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (auto content = DiskFiles().read(path); content) {
      return std::move(*content);
    }
  }
  return "";
}

// buildah's own settings, where `FROM debian` means Docker Hub unless they say otherwise.
std::string registries_conf() {
  auto environment = own_environment();
  std::string own = first_readable({environment["CONTAINERS_REGISTRIES_CONF"],
                                    environment["HOME"] + "/.config/containers/registries.conf",
                                    "/etc/containers/registries.conf"});
  for (const std::string_view line : text::split_trimmed(own, '\n')) {
    if (line.starts_with("unqualified-search-registries") || line.starts_with("[registries.")) {
      return own;
    }
  }
  return "unqualified-search-registries = [\"docker.io\"]\n" + own;
}

// As root, buildah 1.39 raises these limits for RUN, and fails where root may not, as in LXC.
void add_own_limits(std::vector<std::string>* arguments) {
  constexpr rlim_t buildah_default = 1 << 20;
  const auto add = [&](const char* name, auto resource, rlim_t ceiling) {
    if (rlimit own{}; ::getrlimit(resource, &own) == 0 && own.rlim_max < buildah_default) {
      arguments->push_back(
          fmt::format("--ulimit={0}={1}:{1}", name, std::min(own.rlim_max, ceiling)));
    }
  };
  add("nofile", RLIMIT_NOFILE, buildah_default);
  // Older releases lower their own limit to this one first.
  rlim_t pid_max = 0;
  std::ifstream("/proc/sys/kernel/pid_max") >> pid_max;
  add("nproc", RLIMIT_NPROC, pid_max == 0 ? buildah_default : pid_max);
}

std::string local_tag(const OpenProject& open, const compose::Node& service) {
  return "localhost/" + compose::id_of(open.project.name) + "-" + compose::id_of(service.key);
}

// As under Docker, a Dockerfile may begin with the `image` that another service has built. A tag
// of that name would hide the registry's image from all later builds.
void add_built_bases(const Target& target, const OpenProject& open, const compose::Node& service,
                     std::vector<std::string>* arguments) {
  std::set<std::string> named = {"", service["image"].text};
  for (const compose::Node& other : open.project.model["services"].children) {
    const std::string& image = other["image"].text;
    if (other["build"].is_null() || last_built_image(target, open, other).empty() ||
        !named.insert(image).second) {
      continue;
    }
    // buildah 1.28 looks for a context before it expands the arguments of FROM.
    for (const compose::Node& argument : service["build"]["args"].children) {
      const std::string flag = "--build-arg=" + argument.key + "=";
      std::ranges::replace(*arguments, flag + image, flag + local_tag(open, other));
    }
    // Before the file's own `additional_contexts`, which override it.
    arguments->insert(arguments->begin() + 1,
                      "--build-context=" + image + "=container-image://" + local_tag(open, other));
  }
}

// Of all that a stage or an additional context can be made of, except images from registries.
std::string digest_of_inputs(const std::string& context, const Target& target,
                             const OpenProject& open, const compose::Node& service) {
  std::string all = digest_of_tree(context);
  for (const compose::Node& other : service["build"]["additional_contexts"].children) {
    all += other.text.starts_with('/') ? digest_of_tree(other.text) : "";
  }
  for (const compose::Node& other : open.project.model["services"].children) {
    if (&other == open.project.model["services"].find(service.key)) {
      break;  // only earlier services can be its bases
    }
    all += other["image"].text.empty() ? "" : last_built_image(target, open, other);
  }
  return all + fmt::to_string(fmt::join(compose::build_flags(open.project, service["build"]), " "));
}

// Fills `scratch`/context, and returns the Dockerfile for it.
Result<std::string> prepare_context(const std::string& scratch, const Target& target,
                                    const OpenProject& open, const compose::Node& service,
                                    std::vector<std::string>* arguments) {
  const compose::Node& build = service["build"];
  const std::string& context = build["context"].text;
  const std::string path = compose::absolute_in(
      context, build["dockerfile"].is_null() ? "Dockerfile" : build["dockerfile"].text);
  const Result<std::string> saved = build["dockerfile_inline"].is_null()
                                        ? DiskFiles().read(path)
                                        : build["dockerfile_inline"].text;
  const auto rules = compose::IgnoreRules::parse(first_readable(
      {path + ".dockerignore", context + "/.containerignore", context + "/.dockerignore"}));
  if (!saved || !rules) {
    return saved ? with_context(".dockerignore", rules.error()) : with_context(path, saved.error());
  }
  const std::string dockerfile = to_utf8(*saved);
  ContextCopy copy{context, scratch + "/context",
                   target.directory.empty() || target.directory == context
                       ? compose::directory_of(scratch)
                       : target.directory};
  const auto is_built_here = [arguments](const compose::BindMount& mount) {
    return mount.may_be_stage || std::ranges::any_of(*arguments, [&mount](const std::string& flag) {
             return flag.starts_with("--build-context=" + mount.from + "=");
           });
  };
  bool mounts_a_stage = false;
  bool mounts_an_image = false;
  compose::dockerfile_for_buildah(dockerfile, [&](const compose::BindMount& mount) {
    copy.may_link = copy.may_link && !mount.is_writable;
    mounts_a_stage = mounts_a_stage || is_built_here(mount);
    mounts_an_image = mounts_an_image || !mount.from.empty();
    return std::string();
  });
  SYNOD_TRY(copy_context(copy, *rules));
  const std::string inputs =
      mounts_a_stage ? digest_of_text(dockerfile + digest_of_inputs(copy.to, target, open, service))
                     : "";
  if (mounts_an_image && compose::is_true(build["pull"])) {
    arguments->emplace_back("--no-cache");
  }
  return compose::dockerfile_for_buildah(dockerfile, [&](const compose::BindMount& mount) {
    const std::string source = mount.source.contains('$') ? "" : mount.source;
    return mount.from.empty()     ? digest_of_tree(copy.to, compose::absolute_in("/", source))
           : is_built_here(mount) ? inputs
                                  : "image";
  });
}

Result<std::string> build_in(const std::string& scratch, Session& session, const Target& target,
                             const OpenProject& open, const compose::Node& service, bool is_quiet) {
  const compose::Node& build = service["build"];
  const bool is_remote = compose::is_remote_context(build["context"].text);
  std::vector<std::string> arguments = compose::build_flags(open.project, build);
  arguments.insert(arguments.begin(), "build");
  add_own_limits(&arguments);
  add_built_bases(target, open, service, &arguments);
  const auto add_file = [&](const std::string& flag, const std::string& content) {
    arguments.push_back("--" + flag + "=" + scratch + "/" + flag);
    return ports::write_file_atomically(session.machine().disk(), scratch + "/" + flag, content);
  };
  SYNOD_TRY(add_file("registries-conf", registries_conf()));
  if (!is_remote) {
    SYNOD_TRY_ASSIGN(const std::string dockerfile,
                     prepare_context(scratch, target, open, service, &arguments));
    SYNOD_TRY(add_file("file", dockerfile));
    SYNOD_TRY(add_file("ignorefile", "\n"));  // or buildah would apply .dockerignore again
  } else {
    arguments.emplace_back("--no-cache");  // what its RUNs mount cannot be seen from here
    if (const compose::Node& written = build["dockerfile_inline"]; written.is_null()) {
      arguments.push_back(
          "--file=" + (build["dockerfile"].is_null() ? "Dockerfile" : build["dockerfile"].text));
    } else {
      SYNOD_TRY(add_file("file", compose::dockerfile_for_buildah(
                                     written.text, [](const auto&) { return "remote"; })));
    }
  }
  // The tag keeps the layers from being pruned, and is how people find the image.
  const std::string name = compose::id_of(service.key);
  arguments.push_back("--tag=" + local_tag(open, service));
  arguments.push_back("--iidfile=" + scratch + "/id");
  arguments.push_back(is_remote ? build["context"].text : scratch + "/context");
  compose::Variables secrets;  // which may come from .env
  for (const compose::Node& use : build["secrets"].children) {
    const std::string& variable =
        open.project.model["secrets"][use["source"].text]["environment"].text;
    if (open.project.variables.contains(variable)) {
      secrets[variable] = open.project.variables.at(variable);
    } else if (!variable.empty()) {  // buildah would mount an empty file
      return Error{ErrorCode::invalid_argument, "the secret " + use["source"].text +
                                                    " needs the variable " + variable +
                                                    ", which is not set"};
    }
  }
  SYNOD_TRY(run_buildah(session, std::move(arguments), is_quiet, secrets));
  SYNOD_TRY_ASSIGN(const std::string written, DiskFiles().read(scratch + "/id"));
  const std::string id(text::trim(std::string_view(written).substr(written.find(':') + 1)));
  std::string archive =
      image_directory(target, open) + "/" + name + "-" + id.substr(0, 16) + ".tar";
  if (DiskFiles().exists(archive)) {
    return archive;
  }
  SYNOD_TRY(
      run_buildah(session, {"push", "--quiet", id, "docker-archive:" + scratch + "/image"}, true));
  SYNOD_TRY(machine::publish_file(scratch + "/image", archive));
  return archive;
}

// A symbolic link to the archive.
std::string link_to_last_image(const Target& target, const OpenProject& open,
                               const compose::Node& service) {
  return image_directory(target, open) + "/" + compose::id_of(service.key) + ".last";
}

}  // namespace

std::string image_directory(const Target& target, const OpenProject& open) {
  auto environment = own_environment();
  const std::string data = environment["XDG_DATA_HOME"].empty()
                               ? environment["HOME"] + "/.local/share"
                               : environment["XDG_DATA_HOME"];
  return (target.directory.empty() ? data + "/synod" : target.directory) + "/images" + open.group;
}

Result<std::string> build_image(Session& session, const Target& target, const OpenProject& open,
                                const compose::Node& service, bool is_quiet) {
  const std::string scratch = image_directory(target, open) + "/.new-" +
                              std::to_string(session.machine().processes().self().pid);
  std::error_code error;
  remove_tree(scratch);
  std::filesystem::create_directories(scratch, error);
  if (error) {
    return Error{ErrorCode::io, scratch + ": " + error.message()};
  }
  auto archive = build_in(scratch, session, target, open, service, is_quiet);
  remove_tree(scratch);
  if (!archive) {
    return with_context(service["build"].where + ": services." + service.key + ".build",
                        archive.error());
  }
  const std::string link = link_to_last_image(target, open, service);
  std::filesystem::remove(link, error);
  std::filesystem::create_symlink(std::filesystem::path(*archive).filename(), link, error);
  SYNOD_TRY(machine::flush_name(link));
  return error ? Result<std::string>(Error{ErrorCode::io, link + ": " + error.message()}) : archive;
}

Status push_image(Session& session, const OpenProject& open, const compose::Node& service,
                  bool is_quiet) {
  std::vector<std::string> names = compose::texts_of(service["build"]["tags"]);
  names.insert(names.begin(), service["image"].text);
  for (const std::string& name : names) {
    SYNOD_TRY_ASSIGN(const auto image, containerizer::parse_reference(name));
    std::vector<std::string> arguments = {"push", fmt::format("--quiet={}", is_quiet)};
    if (image.plain_http) {
      arguments.emplace_back("--tls-verify=false");
    }
    arguments.insert(arguments.end(), {local_tag(open, service), image.sources.back()});
    if (const Status pushed = run_buildah(session, std::move(arguments), is_quiet); !pushed) {
      return with_context("the image of " + service.key + " was not pushed", pushed.error());
    }
  }
  return {};
}

std::string last_built_image(const Target& target, const OpenProject& open,
                             const compose::Node& service) {
  std::error_code error;
  const std::string archive =
      image_directory(target, open) + "/" +
      std::filesystem::read_symlink(link_to_last_image(target, open, service), error).string();
  return !error && DiskFiles().exists(archive) ? archive : "";
}

void forget_last_build(const Target& target, const OpenProject& open,
                       const compose::Node& service) {
  std::error_code error;
  std::filesystem::remove(link_to_last_image(target, open, service), error);
}

void remove_images_except(const Target& target, const OpenProject& open,
                          const std::set<std::string>& kept) {
  std::error_code error;
  for (const auto& entry :
       std::filesystem::directory_iterator(image_directory(target, open), error)) {
    if ((entry.path().extension() == ".tar" && !kept.contains(entry.path().string())) ||
        (entry.path().extension() == ".last" && kept.empty())) {
      std::filesystem::remove(entry.path(), error);
    }
  }
}

}  // namespace synod::cli
