#include "cli/projects/portable_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "cli/client/waiting.h"
#include "cli/data/volume_copy.h"
#include "cli/projects/survey.h"
#include "orchestration/compose/deployed/directories.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/service.h"
#include "orchestration/compose/volume_names.h"
#include "orchestration/containerizer/content/mounting.h"
#include "orchestration/containerizer/parameters.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "server/calls/services_client.h"

namespace synod::cli {
namespace {

using PathKind = compose::PortablePath::Kind;

std::string as_glob(std::string_view literal) {
  std::string pattern;
  for (const char c : literal) {
    pattern.append(!std::string_view("\\*?[").contains(c) ? 0 : 1, '\\') += c;
  }
  return pattern;
}

// Before a fingerprint, so that no files equal it and their volume counts as changed.
constexpr char converted_mark[] = "0-";

Error rejection(const std::string& what, const std::string& advice) {
  return {ErrorCode::busy, what + ". Nothing was changed; " + advice};
}

// What the `mount` parameters of the project's apps say.
containerizer::Container deployed_mounts(const OpenProject& open, const json::Value::Array& apps) {
  containerizer::Container container;
  for (const json::Value& app : apps) {
    for (const json::Value& one : app["container"]["docker"]["parameters"].items()) {
      if (one["key"].as_string() == "mount" && is_of_project(app, open)) {
        static_cast<void>(containerizer::apply_parameter(
            "mount", std::string(one["value"].as_string()), container));
      }
    }
  }
  return container;
}

bool mounts_volume(const json::Value& app, const std::string& volume) {
  return std::ranges::contains(compose::volumes_of_app(app), volume);
}

// That of the type which the path was last deployed with.
std::string recorded_volume(const OpenProject& open, const std::string& path) {
  return compose::volume_of_path(open.group, open.project.name, path, open.volume_paths.at(path));
}

// By an app that the deployment of `services` leaves alone; empty: of all.
bool is_mounted_by_others(const OpenProject& open, const json::Value::Array& apps,
                          const std::set<std::string>& services, const std::string& volume) {
  return std::ranges::any_of(apps, [&](const json::Value& app) {
    const std::string service(app["labels"][compose::service_label].as_string());
    const bool is_deployed = app["id"].as_string() == open.group + "/" + compose::id_of(service) &&
                             !open.project.model["services"][service].is_null() &&
                             (services.empty() || services.contains(service));
    return !is_deployed && mounts_volume(app, volume);
  });
}

std::string without_local_links(const std::string& path) {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(path, error);
  return error ? path : real;
}

// An import replaces only one copy, and a global service cannot be stopped for it.
bool is_on_each_node(const OpenProject& open, const compose::PortablePath& path,
                     const json::Value& found) {
  return found["agents"].items().size() > 1 ||
         std::ranges::any_of(path.services, [&open](const std::string& service) {
           return compose::is_global(open.project.model["services"][service]);
         });
}

// Its `state`, the `sum` of what it was filled from, and the `agents` that have a copy. If it has
// the fingerprint `new_sum`, that is recorded first.
Result<json::Value> compare_with_seed(Session& session, const Target& target,
                                      const std::string& group, const std::string& volume,
                                      const std::string& new_sum = "") {
  http::Request request;
  request.target = "/synod/v1/content/volumes/" + volume + "?group=" + http::percent_encode(group);
  if (!new_sum.empty()) {
    request.method = "PUT";
    request.target += "&sum=" + new_sum;
  }
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   call_services(session, target, request, Duration::seconds(120)));
  return answer.status == 200 ? json::parse(answer.body)
                              : Error{ErrorCode::refused, volume + ": " + message_of(answer)};
}

bool is_empty_local_directory(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_directory(path, error) && std::filesystem::is_empty(path, error);
}

// Another checkout lacks the files that Git ignores. Empty if `here` has all those of the volume.
std::string why_files_would_go(const json::Value& found, const std::string& here, bool was_file) {
  std::string names = text::from_base64(found["files"].as_string()).value_or("");
  if (names.empty() || names == "/" || (was_file && !DiskFiles().is_directory(here))) {
    return "";
  }
  if (!names.ends_with(std::string_view("\0/", 2))) {
    return "it has too many files to compare";
  }
  names.pop_back();
  for (const std::string_view name : text::split(names, '\0')) {
    std::error_code error;
    if (!exists(std::filesystem::symlink_status(std::filesystem::path(here) / name, error))) {
      return fmt::format("its file {:?} does not exist here", name);
    }
  }
  return "";
}

// A read-only path that is missing here must not replace the files that a service runs with.
Status check_not_deployed(const OpenProject& open, const json::Value::Array& apps,
                          const std::string& path, const content::Reference& empty) {
  for (const json::Value& app : apps) {
    const compose::Node& service =
        open.project
            .model["services"][std::string(app["labels"][compose::service_label].as_string())];
    for (const containerizer::Mount& deployed :
         deployed_mounts(open, json::Value::Array(1, app)).mounts) {
      const auto replaces_it = [&](const compose::Node& mount) {
        return mount["source"].text == path && compose::absolute_in("/", mount["target"].text) ==
                                                   compose::absolute_in("/", deployed.target);
      };
      if (deployed.tree && *deployed.tree != empty &&
          std::ranges::any_of(service["volumes"].children, replaces_it)) {
        return Error{ErrorCode::busy,
                     fmt::format("{} does not exist here, but {} is deployed with it. Nothing was "
                                 "changed; copy it here, or create it empty",
                                 path, service.key)};
      }
    }
  }
  return {};
}

// Whether containers may have written the local files, through bind mounts.
bool is_being_converted(const OpenProject& open, const std::string& path) {
  return !open.unconverted.empty() || open.unfilled_paths.contains(path) ||
         (!open.was_portable && !open.flags.leaves_data && !open.directories.members().empty());
}

// That of its deployed apps, which would restart for another.
compose::Seed deployed_seed(const OpenProject& open, const json::Value::Array& apps,
                            const std::string& volume) {
  const containerizer::Container container = deployed_mounts(open, apps);
  const auto need =
      std::ranges::find(container.objects, volume, &containerizer::ContentNeed::volume);
  return need == container.objects.end() ? compose::Seed()
                                         : compose::Seed{need->object.text(), need->sum};
}

// A container of `compose run` cannot be started again, so it has to go before a conversion.
bool is_writing_one_off(const json::Value& app) {
  json::Value labels = app["labels"];
  return !labels[compose::oneoff_label].is_null() &&
         compose::writes_to_directories(
             json::Value(app).set("labels", labels.set(compose::oneoff_label, json::Value())));
}

// The agents on which the project has written to bind mounts that are not volumes yet.
std::set<std::string> find_unconverted(const json::Value::Array& apps, OpenProject* open) {
  std::set<std::string> agents;
  for (const auto& [service, agent] : projects::by_service(open->project, open->directories)) {
    if (!open->was_portable && (open->why_a_stack.empty() ||
                                std::ranges::any_of(open->paths, [name = service](const auto& one) {
                                  return one.second.kind == PathKind::volume &&
                                         one.second.services.contains(name);
                                }))) {
      agents.insert(agent);
    }
  }
  for (const json::Value& app : apps) {
    const std::string pin(app["labels"][compose::pin_label].as_string());
    if (is_of_project(app, *open) && app["labels"][compose::portable_label].is_null() &&
        (compose::writes_to_directories(app) || is_writing_one_off(app)) && !pin.empty()) {
      agents.insert(pin.substr(pin.find('=') + 1));
      open->unconverted.emplace(app["id"].as_string());
    }
  }
  return agents;
}

// Their data is still only in the directories of their bind mounts. Returns the agents of those.
Result<std::set<std::string>> find_unfilled(Session& session, const Target& target,
                                            const json::Value::Array& apps,
                                            const compose::VolumePaths& recorded,
                                            OpenProject* open) {
  std::set<std::string> agents;
  for (const auto& [service, agent] : projects::by_service(open->project, open->directories)) {
    for (const auto& [path, one] : open->paths) {
      if (one.kind != PathKind::volume || !recorded.contains(path) ||
          !one.services.contains(service) ||
          !deployed_seed(*open, apps, recorded_volume(*open, path)).object.empty()) {
        continue;
      }
      SYNOD_TRY_ASSIGN(const json::Value found, compare_with_seed(session, target, open->group,
                                                                  recorded_volume(*open, path)));
      if (found["state"].as_string() == "new") {
        open->unfilled_paths.insert(path);
        agents.insert(agent);
      }
    }
  }
  return agents;
}

Status check_data_is_here(Session& session, const Target& target, std::set<std::string> agents) {
  SYNOD_TRY_ASSIGN(const ClusterView view, read_cluster_view(session, target));
  for (const json::Value& row : view.json["agents"].items()) {
    if (const compose::Agent agent = agent_of(row, session); agent.is_local) {
      agents.erase(agent.pin.value);
    }
  }
  return agents.empty()
             ? Status()
             : Error{ErrorCode::busy,
                     fmt::format(
                         "the project has the data of its bind mounts on {}. Nothing was changed; "
                         "run this command with --portable on that node, or pass --leave-data to "
                         "start without that data",
                         *agents.begin())};
}

// A volume that is now only read, and has nothing of its own, need not tie its services to a node.
Status release_unwritten_paths(Session& session, const Target& target,
                               const json::Value::Array& apps, OpenProject* open) {
  const auto paths_with = [open](const compose::VolumePaths& known) {
    compose::Project copy = open->project;
    return compose::make_portable(&copy, open->group, known, DiskFiles(), without_local_links);
  };
  const compose::PortablePaths fresh = paths_with({});
  for (const auto& [path, one] : paths_with(open->volume_paths)) {
    const std::string here = compose::absolute_in(open->project.directory, path);
    if (one.kind != PathKind::volume || !fresh.contains(path) || !fresh.at(path).inner.empty() ||
        fresh.at(path).kind != PathKind::content || !DiskFiles().exists(here) ||
        is_empty_local_directory(here) || !open->volume_paths.contains(path) ||
        is_mounted_by_others(*open, apps, {}, recorded_volume(*open, path))) {
      continue;
    }
    SYNOD_TRY_ASSIGN(const json::Value found,
                     compare_with_seed(session, target, open->group, recorded_volume(*open, path)));
    if ((found["state"].as_string() == "unchanged" &&
         why_files_would_go(found, here, open->volume_paths.at(path)).empty()) ||
        found["state"].as_string() == "new") {
      open->volume_paths.erase(path);
      open->released_paths.insert(path);
    }
  }
  return {};
}

// A checkout's directory names its project, and the project its volumes.
Status check_not_renamed(Session& session, const Target& target, const json::Value::Array& apps,
                         const OpenProject& open) {
  const auto stored = ask_scheduler(session, target, "GET", "/synod/v1/projects");
  if (!stored) {
    return stored.error();
  }
  for (const json::Value& row : (*stored)["projects"].items()) {
    const auto [key, other] = projects::project_from(row);
    if (key.group != open.group || std::ranges::contains(apps, key, projects::key_of)) {
      continue;
    }
    for (const auto& [path, is_file] : other.volume_paths) {
      if (!open.volume_paths.contains(path)) {
        continue;
      }
      const std::string volume = compose::volume_of_path(key.group, key.name, path, is_file);
      SYNOD_TRY_ASSIGN(const json::Value found,
                       compare_with_seed(session, target, key.group, volume));
      if (found["state"].as_string() != "new") {
        return Error{ErrorCode::busy,
                     fmt::format("{0} has the data of {1} under the project name {2}, not {3}. "
                                 "Nothing was changed; pass --project-name {2} to use it, or "
                                 "--leave-data to start without it",
                                 key.group, path, key.name, open.project.name)};
      }
    }
  }
  return {};
}

}  // namespace

Status choose_portability(Session& session, const Target& target, const json::Value::Array& apps,
                          OpenProject* open) {
  const bool was_replicated = std::ranges::any_of(apps, [open](const json::Value& app) {
    return is_of_project(app, *open) && !app["labels"][compose::replicated_label].is_null();
  });
  open->project.is_replicated =
      open->flags.replicates || (was_replicated && !open->flags.ends_replication);
  const bool has_driver = std::ranges::any_of(
      open->project.model["volumes"].children,
      [](const compose::Node& volume) { return volume["driver"].text == "replicated"; });
  bool is_portable =
      open->was_portable || open->flags.is_portable || open->project.is_replicated || has_driver;
  if (!is_portable && compose::needs_its_machine(open->project, !open->why_a_stack.empty())) {
    SYNOD_TRY_ASSIGN(is_portable, is_outside_cluster(session, target));
  }
  if (!is_portable) {
    return {};
  }
  SYNOD_TRY(release_unwritten_paths(session, target, apps, open));
  open->paths = compose::make_portable(&open->project, open->group, open->volume_paths, DiskFiles(),
                                       without_local_links);
  const compose::VolumePaths recorded = open->volume_paths;
  for (const auto& [path, one] : open->paths) {
    if (one.kind == PathKind::volume) {
      open->volume_paths.try_emplace(path, one.is_file);
    }
  }
  if (open->volume_paths.empty() || open->flags.leaves_data) {
    return {};
  }
  if (!open->was_portable && open->flags.name.empty()) {
    SYNOD_TRY(check_not_renamed(session, target, apps, *open));
  }
  SYNOD_TRY_ASSIGN(std::set<std::string> agents,
                   find_unfilled(session, target, apps, recorded, open));
  agents.merge(find_unconverted(apps, open));
  return agents.empty() ? Status() : check_data_is_here(session, target, agents);
}

Status deliver_content(Session& session, const Target& target, const std::string& group,
                       const compose::Translation& translation, const std::set<std::string>& stops,
                       const std::set<std::string>& suspends, Duration limit) {
  json::Value wanted = json::Value::object();
  for (const compose::ServiceApp& one : translation.apps) {
    json::Value objects = json::Value::array();
    for (const content::Reference& object : content::references_in(
             json::to_string(one.app["container"]), content::namespace_of(group))) {
      objects.push(object.text());
    }
    wanted.set(compose::id_of(one.service), objects);
  }
  http::Request request;
  request.method = "POST";
  request.target = "/synod/v1/content/deliveries?group=" + http::percent_encode(group);
  for (const auto& [key, ids] : {std::pair("&stops=", &stops), {"&suspends=", &suspends}}) {
    request.target += key;
    for (const std::string& id : *ids) {
      request.target += http::percent_encode(id.substr(id.rfind('/') + 1) + ",");
    }
  }
  request.headers.set("Content-Type", "application/json");
  request.body = json::to_string(wanted);
  Waiting waiting(session, limit);
  do {
    SYNOD_TRY_ASSIGN(const http::Response answer,
                     call_services(session, target, request, Duration::seconds(60)));
    if (answer.status != 200) {
      return Error{ErrorCode::refused, message_of(answer) + ". Nothing was changed"};
    }
    if (json::parse(answer.body).value_or({})["done"].as_bool()) {
      return {};
    }
    waiting.tell(group.substr(1), "copying",
                 "its new images and files are being copied to its nodes");
  } while (waiting.goes_on());
  return Error{session.interrupted() ? ErrorCode::closed : ErrorCode::timed_out,
               "the files have not reached their nodes (" + waiting.how_it_ended() +
                   "), and nothing was changed"};
}

std::string PortableFiles::local_path(const std::string& path) const {
  return compose::absolute_in(open_.project.directory, path);
}

// Links are stored as links. Without times, a fresh checkout of read-only files changes nothing.
std::vector<std::string> PortableFiles::archiver(const std::string& path) const {
  const compose::PortablePath& one = open_.paths.at(path);
  const std::string here = local_path(path);
  std::vector<std::string> words = {"tar",          "--create",         "--file=-",
                                    "--format=gnu", "--sort=name",      "--numeric-owner",
                                    "--no-unquote", "--exclude=.synod", "--anchored"};
  if (!open_.unconverted.empty()) {  // 1: a file has changed, and is read again after the stop
    words.insert(words.begin(), {"sh", "-c", R"("$@" || [ $? = 1 ])", "sh"});
  }
  if (one.kind == PathKind::content) {
    words.emplace_back("--mtime=@0");
  } else if (is_being_converted(open_, path)) {  // some programs keep their metadata in attributes
    std::ranges::replace(words, std::string("--format=gnu"), std::string("--format=posix"));
    words.insert(words.end(),
                 {"--xattrs", "--acls",
                  "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime"});
  }
  for (const auto& [inner, is_file] : one.inner) {
    words.push_back("--exclude=." + as_glob(inner.substr(path.size())) + "/*");
  }
  if (target_.directory.starts_with(here + "/")) {
    words.push_back("--exclude=." + as_glob(target_.directory.substr(here.size())));
  }
  if (!DiskFiles().exists(here)) {
    words.emplace_back("--files-from=/dev/null");
  } else if (one.is_file) {
    words.insert(words.end(),
                 {"--dereference", "--no-recursion", "--directory=" + compose::directory_of(here),
                  "." + here.substr(here.rfind('/'))});
  } else {
    words.insert(words.end(), {"--directory=" + here, "."});
  }
  return words;
}

Result<std::string> PortableFiles::fingerprint(const std::string& path) const {
  const std::string here = local_path(path);
  const bool is_file = open_.paths.at(path).is_file;
  std::string sum;
  SYNOD_TRY(read_program(session_,
                         {"sh", "-c", containerizer::fingerprint_script(), "sh",
                          is_file ? compose::directory_of(here) : here,
                          is_file ? here.substr(here.rfind('/') + 1) : ""},
                         [&sum](ByteView piece) {
                           sum += text::trim(piece);
                           return Status();
                         }));
  return sum;
}

Status PortableFiles::add_upload(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path top = fs::weakly_canonical(open_.project.directory, error);
  std::vector<std::string> needed = {path};
  for (const auto& [inner, is_file] : open_.paths.at(path).inner) {
    needed.push_back(is_file ? path : inner);
  }
  for (const std::string& one : needed) {
    if (const std::string real = fs::weakly_canonical(local_path(one), error);
        error || !compose::is_within(top, real)) {
      return Error{
          ErrorCode::invalid_argument,
          one +
              (error
                   ? ": " + error.message()
                   : " is a link that leads out of the project's directory; copy its files there")};
    }
    if (one != path) {  // a mount point, which Docker creates too
      fs::create_directories(local_path(one), error);
    }
  }
  if (const auto status = fs::status(local_path(path), error); fs::is_other(status)) {
    return Error{ErrorCode::invalid_argument, path + " is neither a file nor a directory"};
  }
  return uploads_.try_emplace(path, session_, open_.group, path, archiver(path))
      .first->second.scan();
}

bool PortableFiles::is_overwritten(const std::string& path) const {
  return std::ranges::contains(open_.flags.overwritten, local_path(path),
                               [this](const std::string& given) { return local_path(given); });
}

// Empty if `up` may fill the volume from here by itself.
std::string PortableFiles::why_kept(const std::string& path, const json::Value& found,
                                    const compose::Seed& seed, bool is_file, bool is_shared) const {
  const compose::PortablePath& one = open_.paths.at(path);
  const std::string_view state = found["state"].as_string();
  if (state == "new") {
    return "";
  }
  if (state == "unknown") {
    return "its node is busy or does not answer";
  }
  if (is_on_each_node(open_, one, found)) {
    return "each node has its own; add :ro to update them";
  }
  std::string why = why_files_would_go(found, local_path(path), is_file);
  if (state != "unchanged") {
    why =
        seed.sum.starts_with(converted_mark) ? "it was a bind mount" : "a container has changed it";
  } else if (why.empty() && is_shared) {
    why = "only some of its services are being deployed";
  }
  return why.empty() ? why
                     : fmt::format("{}; `synod compose up --overwrite {}` replaces it", why, path);
}

// Whether --overwrite, if it is given, can replace the volume in full. `why`: it would be kept.
Status PortableFiles::check_overwrite(const std::string& path, const json::Value& found,
                                      const std::string& why) const {
  const compose::PortablePath& one = open_.paths.at(path);
  if (!is_overwritten(path) || why.empty()) {
    return {};
  }
  if (found["state"].as_string() == "unknown") {
    return rejection(path + " cannot be overwritten, because " + why,
                     "wait for it, or see `synod volume ls`");
  }
  if (is_on_each_node(open_, one, found)) {
    return rejection(path + " cannot be overwritten, because each node has its own",
                     "mount it with :ro, or take the project down and delete each copy: synod "
                     "volume rm " +
                         one.volume + " --agent AGENT --yes");
  }
  return {};
}

// A path that changes between file and directory gets another volume, which must hide no data.
// Returns what to say of the former one.
Result<std::string> PortableFiles::check_new_type(const std::string& path,
                                                  const json::Value::Array& apps,
                                                  const std::set<std::string>& services) const {
  const bool was_file = !open_.paths.at(path).is_file;
  const std::string former =
      compose::volume_of_path(open_.group, open_.project.name, path, was_file);
  // After a rollback, only the apps tell that it is in use.
  const auto mounts_it = [&former](const json::Value& app) { return mounts_volume(app, former); };
  if (former != recorded_volume(open_, path) && std::ranges::none_of(apps, mounts_it)) {
    return std::string();
  }
  const char* type = was_file ? "file" : "directory";
  const std::string what = fmt::format("{} is {} here, but a {} in the cluster", path,
                                       !DiskFiles().exists(local_path(path)) ? "missing"
                                       : was_file                            ? "a directory"
                                                                             : "a file",
                                       type);
  if (is_mounted_by_others(open_, apps, services, former)) {
    return rejection(what, "deploy all services that mount it at once");
  }
  SYNOD_TRY_ASSIGN(json::Value found, compare_with_seed(session_, target_, open_.group, former));
  const bool exists = found["state"].as_string() != "new";
  const compose::Seed seed = deployed_seed(open_, apps, former);
  if (seed.sum.starts_with(converted_mark) && found["state"].as_string() != "unknown" &&
      (exists || !is_being_converted(open_, path))) {
    found.set("state", "changed");  // its data may still be only in the seed
  }
  const std::string why = why_kept(path, found, seed, was_file, false);
  SYNOD_TRY(check_overwrite(path, found, why));
  if (!why.empty() && !is_overwritten(path)) {
    return rejection(what, "it keeps its data, because " + why);
  }
  return exists ? fmt::format("; the former {} stays in the volume {}", type, former) : "";
}

// Returns what happens to it.
Result<std::string> PortableFiles::scan_volume(const std::string& path,
                                               const json::Value::Array& apps,
                                               const std::set<std::string>& services) {
  const compose::PortablePath& one = open_.paths.at(path);
  SYNOD_TRY_ASSIGN(const json::Value found,
                   compare_with_seed(session_, target_, open_.group, one.volume));
  const std::string_view state = found["state"].as_string();
  compose::Seed& seed = seeds_[one.volume] = deployed_seed(open_, apps, one.volume);
  if (!DiskFiles().exists(local_path(path))) {
    return std::string(state == "new" && seed.object.empty() ? "starts empty" : "keeps its data");
  }
  const bool is_shared = is_mounted_by_others(open_, apps, services, one.volume);
  const std::string why = why_kept(path, found, seed, one.is_file, is_shared);
  SYNOD_TRY(check_overwrite(path, found, why));
  const bool overwrites = is_overwritten(path);
  // No container has started since the conversion, so the data is still in the deployed seed.
  if (seed.sum.starts_with(converted_mark) && found["sum"].as_string().empty() && !overwrites &&
      !is_being_converted(open_, path) && (state == "new" || state == "unchanged")) {
    return fmt::format(
        "keeps its data, because it was a bind mount; `synod compose up --overwrite {}` replaces "
        "it",
        path);
  }
  const bool is_optional = state != "new" && !overwrites;
  // In a fresh checkout it is only a mount point.
  if (is_optional && is_empty_local_directory(local_path(path))) {
    return std::string("keeps its data");
  }
  const bool may_fill = why.empty();
  if (!may_fill && !overwrites && !open_.unconverted.empty() && seed.object.empty()) {
    return Error{ErrorCode::busy,
                 fmt::format("both {0} and the volume {1} have data. Nothing was changed; "
                             "--overwrite {0} keeps the first, and --leave-data the second",
                             path, one.volume)};
  }
  SYNOD_TRY_ASSIGN(const std::string sum, fingerprint(path));
  if (is_optional && sum == found["sum"].as_string() && (!may_fill || sum == seed.sum)) {
    return std::string("keeps its data");
  }
  if (!may_fill && !overwrites) {
    return "keeps its data, because " + why;
  }
  const bool is_converted =
      is_being_converted(open_, path) || (may_fill && seed.sum.starts_with(converted_mark));
  seed.sum = (is_converted ? converted_mark : "") + sum;
  SYNOD_TRY(add_upload(path));
  // An agent fills only a volume that is empty.
  const std::string_view before = found["sum"].as_string();
  if (!may_fill || (!before.empty() && before != sum)) {
    overwritten_.insert(path);
    if (!overwrites) {
      refreshed_.insert(one.volume);
    }
  }
  return std::string(state == "new" ? "is filled from here"
                     : overwrites   ? "is overwritten from here"
                                    : "is refreshed from here");
}

Status PortableFiles::check_overwritten_paths() const {
  for (const std::string& given : open_.flags.overwritten) {
    if (std::ranges::none_of(uploads_, [&](const auto& one) {
          return local_path(one.first) == local_path(given) &&
                 open_.paths.at(one.first).kind == PathKind::volume;
        })) {
      return Error{ErrorCode::invalid_argument,
                   "--overwrite " + given +
                       ": expected an existing path that a portable project mounts as a volume"};
    }
  }
  return {};
}

Status PortableFiles::scan(const json::Value::Array& apps, const std::set<std::string>& services) {
  uploads_.clear();
  lines_.clear();
  overwritten_.clear();
  refreshed_.clear();
  const Instant began = session_.lane().now();
  for (const auto& [path, one] : open_.paths) {
    if (!services.empty() && std::ranges::none_of(one.services, [&](const auto& name) {
          return services.contains(name);
        })) {
      continue;
    }
    std::string line = "each node's own; it is outside the project, and not uploaded";
    if (one.kind == PathKind::content) {
      const bool is_missing = !DiskFiles().exists(local_path(path));
      SYNOD_TRY(add_upload(path));
      SYNOD_TRY(is_missing ? check_not_deployed(open_, apps, path, uploads_.at(path).object())
                           : Status());
      line = DiskFiles().exists(local_path(path))
                 ? "read-only, replicated in the content store"
                 : "an empty directory, because it does not exist here";
    } else if (one.kind == PathKind::volume) {
      SYNOD_TRY_ASSIGN(const std::string former, check_new_type(path, apps, services));
      SYNOD_TRY_ASSIGN(const std::string fate, scan_volume(path, apps, services));
      line = fmt::format("the volume {} ({}) {}{}", one.volume,
                         open_.project.is_replicated ? "two copies" : "one node; back it up", fate,
                         former);
    } else if (one.kind == PathKind::of_one_node) {
      line = fmt::format("a host path, not replicated; it ties {} to one node",
                         fmt::join(one.services, ", "));
    }
    lines_.push_back(fmt::format("{}: {}", path, line));
  }
  time_spent_ = session_.lane().now() - began;
  return check_overwritten_paths();
}

Status PortableFiles::upload() {
  const Instant began = session_.lane().now();
  for (auto& [path, upload] : uploads_) {
    SYNOD_TRY(upload.send(target_));
  }
  time_spent_ = time_spent_ + (session_.lane().now() - began);
  return {};
}

std::set<std::string> PortableFiles::writers(const json::Value::Array& apps) const {
  std::set<std::string> ids;
  for (const json::Value& app : apps) {
    const std::string id(app["id"].as_string());
    if (open_.unconverted.contains(id) ||
        std::ranges::any_of(refreshed_, std::bind_front(mounts_volume, std::cref(app)))) {
      ids.insert(id);
    }
  }
  return ids;
}

std::set<std::string> PortableFiles::suspended(const json::Value::Array& apps) const {
  std::set<std::string> ids;
  for (const json::Value& app : apps) {
    for (const std::string& path : overwritten_) {
      if (mounts_volume(app, open_.paths.at(path).volume)) {
        ids.emplace(app["id"].as_string());
      }
    }
  }
  return ids;
}

Status PortableFiles::overwrite(bool is_paused, const std::function<Status()>& confirm) {
  for (const std::string& path : overwritten_) {
    const std::string& volume = open_.paths.at(path).volume;
    SYNOD_TRY_ASSIGN(const json::Value found,
                     compare_with_seed(session_, target_, open_.group, volume));
    json::Value request = json::Value::object(
        {{"kind", "import"}, {"yes", true}, {"volume", volume}, {"path", open_.group}});
    // The app scheduler then compares the volume again, while nothing else can change it.
    request.set("if_stopped", refreshed_.contains(volume));
    // Without it, the import would go to another node if this one is lost.
    if (found["agents"].items().size() != 1) {
      return Error{ErrorCode::busy, volume + " is being moved or deleted; repeat the command"};
    }
    request.set("agent_id", found["agents"].items().front());
    VolumeOperation operation(session_, target_, {});
    const auto send = [&operation](ByteView piece) -> Status {
      SYNOD_TRY(operation.exchange(Bytes(piece)));
      return {};
    };
    Status done = operation.begin(request);
    done = done ? read_program(session_, archiver(path), send) : done;
    done = done ? confirm() : done;
    done = done ? send({}) : done;
    done = done && is_paused ? operation.await("done") : done;
    SYNOD_TRY(done && is_paused ? done : operation.finish(done, ""));
    // Otherwise it counts as changed until the new version starts, which it may never do.
    static_cast<void>(
        compare_with_seed(session_, target_, open_.group, volume, seeds_.at(volume).sum)
            .has_value());
  }
  return {};
}

compose::VolumePaths PortableFiles::volume_paths() const {
  compose::VolumePaths paths = open_.volume_paths;
  for (const auto& [path, one] : open_.paths) {
    if (seeds_.contains(one.volume)) {
      paths[path] = one.is_file;
    }
  }
  return paths;
}

void PortableFiles::describe(compose::Site* site) const {
  site->seeds = seeds_;
  for (const auto& [path, upload] : uploads_) {
    const std::string& volume = open_.paths.at(path).volume;
    (volume.empty() ? site->content[path] : site->seeds[volume].object) = upload.object().text();
  }
}

}  // namespace synod::cli
