#include "orchestration/compose/load.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <tuple>

#include "orchestration/compose/checks.h"
#include "orchestration/compose/defaults.h"
#include "orchestration/compose/merge.h"
#include "orchestration/compose/normalize.h"
#include "orchestration/compose/scalars.h"
#include "orchestration/compose/sources.h"
#include "platform/base/input_limits.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

constexpr std::array<const char*, 4> file_stems = {"compose%.yaml", "compose%.yml",
                                                   "docker-compose%.yaml", "docker-compose%.yml"};

bool is_word_character(char c) {
  const char small = text::to_lower(c);
  return (small >= 'a' && small <= 'z') || (c >= '0' && c <= '9');
}

// "" if there is none. `kind` is "" or ".override".
std::string usual_file(const Files& files, const std::string& directory, const std::string& kind) {
  for (std::string name : file_stems) {
    const std::string path = absolute_in(directory, name.replace(name.find('%'), 1, kind));
    if (files.exists(path)) {
      return path;
    }
  }
  return "";
}

std::string project_name_of(const std::string& text) {
  std::string name = text::to_lower(text);
  std::erase_if(name, [](char c) { return !is_word_character(c) && c != '_' && c != '-'; });
  return name.erase(0, name.find_first_not_of("_-"));
}

std::size_t count_nodes(const Node& node) {
  std::size_t count = 1 + node.text.size() / 64;
  for (const Node& child : node.children) {
    count += count_nodes(child);
  }
  return count;
}

// A project, or one that it includes.
struct Scope {
  std::string directory;
  Variables variables;
  std::size_t id = 0;  // scopes with the same one have the same variables
};

class Loader {
 public:
  Loader(const Files& files, const LoadOptions& options)
      : files_(files), options_(options), sources_(files, options.working_directory) {}

  Result<Project> load() {
    SYNOD_TRY_ASSIGN(Scope scope, find_files());
    SYNOD_TRY_ASSIGN(project_.name, find_name(scope));
    scope.variables["COMPOSE_PROJECT_NAME"] = project_.name;
    SYNOD_TRY_ASSIGN(project_.model, load_files(project_.files, scope));
    project_.variables = scope.variables;
    std::vector<std::string> profiles = options_.profiles;
    if (profiles.empty()) {
      profiles = text::to_strings(text::fields(scope.variables["COMPOSE_PROFILES"], ", "));
    }
    for (const std::string& name : options_.services) {
      const std::vector<std::string> own = texts_of(project_.model["services"][name]["profiles"]);
      profiles.append_range(own);
    }
    std::vector<Node> services = project_.model["services"].children;
    const std::set<std::string> disabled = remove_disabled(&project_.model, profiles);
    SYNOD_TRY(add_defaults(&project_, &sources_));
    std::erase_if(services, [&](const Node& one) { return !disabled.contains(one.key); });
    project_.disabled = project_.model;
    project_.disabled.member("services").children = std::move(services);
    SYNOD_TRY(check_model(&project_.model, disabled));
    for (const std::string& name : sources_.interpolator().unset()) {
      project_.warnings.push_back("the variable " + name + " is not set; an empty text is used");
    }
    project_.inserted = sources_.interpolator().used();
    project_.inserted.erase("COMPOSE_PROJECT_NAME");
    return std::move(project_);
  }

  // Sets the project's files and directory.
  Result<Scope> find_files() {
    if (options_.files.empty()) {
      return Error{ErrorCode::invalid_argument, "no Compose file is named"};
    }
    std::vector<std::string> env_files;
    env_files.reserve(options_.env_files.size());
    for (const std::string& path : options_.env_files) {
      env_files.push_back(absolute_in(options_.working_directory, path));
    }
    const std::string first = absolute_in(options_.working_directory, options_.files[0]);
    const bool is_directory = files_.is_directory(first);
    const std::string chosen =
        options_.project_directory.empty()
            ? ""
            : absolute_in(options_.working_directory, options_.project_directory);
    const std::string directory = is_directory     ? first
                                  : chosen.empty() ? directory_of(first)
                                                   : chosen;
    SYNOD_TRY_ASSIGN(Scope scope, scope_of(directory, environment_for(first), env_files));
    if (is_directory) {
      project_.files = listed_files(scope);
    }
    const bool are_listed = !project_.files.empty();
    for (std::size_t i = are_listed ? 1 : 0; i < options_.files.size(); ++i) {
      SYNOD_TRY(add_files(options_.files[i]));
    }
    project_.directory = chosen.empty() ? directory_of(project_.files[0]) : chosen;
    if (!are_listed) {
      warn_of_unread_files(scope);
    }
    return project_.directory == scope.directory || !env_files.empty()
               ? Scope{project_.directory, std::move(scope.variables)}
               : scope_of(project_.directory, scope.variables, {});
  }

 private:
  // The environment's COMPOSE_FILE must not replace a directory that is named: `down -f other`
  // would remove the wrong project.
  Variables environment_for(const std::string& first) {
    Variables environment = options_.environment;
    if (files_.is_directory(first) && first != options_.working_directory &&
        environment.erase("COMPOSE_FILE") != 0) {
      project_.warnings.emplace_back(
          "the environment's COMPOSE_FILE is not used, because another directory is named");
    }
    return environment;
  }

  static std::vector<std::string> listed_files(const Scope& scope) {
    const Lookup lookup = lookup_in(scope.variables);
    const std::string list = lookup("COMPOSE_FILE").value_or("");
    std::string separator = lookup("COMPOSE_PATH_SEPARATOR").value_or("");
    separator = separator.empty() ? ":" : separator;
    std::vector<std::string> paths;
    for (std::size_t at = 0; at < list.size();) {
      const std::size_t end = std::min(list.find(separator, at), list.size());
      if (end > at) {
        paths.push_back(absolute_in(scope.directory, list.substr(at, end - at)));
      }
      at = end + separator.size();
    }
    return paths;
  }

  Status add_files(const std::string& named) {
    const std::string path = absolute_in(options_.working_directory, named);
    if (!files_.is_directory(path)) {
      project_.files.push_back(path);
      return {};
    }
    project_.files.push_back(usual_file(files_, path, ""));
    if (project_.files.back().empty()) {
      return Error{ErrorCode::invalid_argument, named + " is a directory without a compose.yaml"};
    }
    if (const std::string more = usual_file(files_, path, ".override"); !more.empty()) {
      project_.files.push_back(more);
    }
    return {};
  }

  void warn_of_unread_files(const Scope& scope) {
    if (project_.files != std::vector{usual_file(files_, project_.directory, "")}) {
      return;
    }
    const std::vector<std::string> listed = listed_files(scope);
    const std::string beside = usual_file(files_, project_.directory, ".override");
    if (!listed.empty() && listed != project_.files) {
      project_.warnings.emplace_back(
          "COMPOSE_FILE is not used, because a file is named; name the directory to use it");
    } else if (!beside.empty()) {
      project_.warnings.push_back(sources_.shown(beside) +
                                  " is not read: name it too, or name the directory");
    }
  }

  Result<Scope> scope_of(const std::string& directory, const Variables& outer,
                         std::vector<std::string> env_files) {
    const std::string usual = absolute_in(directory, ".env");
    if (env_files.empty() && files_.exists(usual) && !files_.is_directory(usual)) {
      env_files.push_back(usual);
    }
    Scope scope{directory, outer};
    for (const std::string& path : env_files) {
      SYNOD_TRY_ASSIGN(const Variables read, sources_.variables(path, lookup_in(scope.variables)));
      for (const auto& [name, value] : read) {
        if (!outer.contains(name)) {
          scope.variables[name] = value;
        }
      }
    }
    return scope;
  }

  Result<std::string> find_name(const Scope& scope) {
    std::string given = !options_.name.empty()
                            ? options_.name
                            : lookup_in(scope.variables)("COMPOSE_PROJECT_NAME").value_or("");
    if (!given.empty()) {
      if (given != project_name_of(given)) {
        return Error{
            ErrorCode::invalid_argument,
            "a project's name has only a-z, 0-9, - and _, and begins with a letter or digit"};
      }
      return given;
    }
    Node written;
    for (const std::string& path : project_.files) {
      SYNOD_TRY_ASSIGN(const std::vector<Node> documents, sources_.documents(path));
      for (const Node& document : documents) {
        written = document["name"].is_scalar() ? document["name"] : written;
      }
    }
    SYNOD_TRY(Interpolator().expand_tree(&written, lookup_in(scope.variables), "name"));
    std::string name = project_name_of(written.text);
    if (name.empty()) {
      name = project_name_of(project_.directory.substr(project_.directory.rfind('/') + 1));
    }
    if (name.empty()) {
      return Error{ErrorCode::invalid_argument, "the project needs a name: give --project-name"};
    }
    return name;
  }

  // Files and services can name each other so that a few lines stand for gigabytes.
  Status charge(const Node& node, std::size_t more = 0) {
    nodes_ += count_nodes(node) + more;
    return nodes_ > limits::document_values.value
               ? Status(fault(node, "", limits::past(limits::document_values)))
               : Status();
  }

  Status enter(const std::string& what, const Node& from) {
    if (const auto first = std::ranges::find(entered_, what); first != entered_.end()) {
      return fault(from, from.key,
                   fmt::format("leads back to itself: {} -> {}",
                               fmt::join(first, entered_.end(), " -> "), what));
    }
    entered_.push_back(what);
    return entered_.size() > limits::document_depth.value
               ? Status(fault(from, from.key, limits::past(limits::document_depth)))
               : Status();
  }

  Result<std::vector<Node>> normalized(const std::string& path, const std::string& directory,
                                       const Scope& scope) {
    SYNOD_TRY_ASSIGN(std::vector<Node> documents, sources_.documents(path));
    const Lookup lookup = lookup_in(scope.variables);
    for (Node& document : documents) {
      SYNOD_TRY(charge(document));
      SYNOD_TRY(sources_.interpolator().expand_tree(&document, lookup));
      SYNOD_TRY(normalize(&document, {directory, lookup("HOME").value_or("")}, &project_.warnings));
    }
    return documents;
  }

  // The service with all that it extends. `path` is the file of `document`.
  Result<Node> extended(const Node& service, const Node& document, const std::string& path,
                        const Scope& scope) {
    const Node& extends = service["extends"];
    if (extends.is_null()) {
      return service;
    }
    SYNOD_TRY(enter(service.key + " of " + sources_.shown(path), extends));
    const std::string other = extends["file"].is_null() ? path : extends["file"].text;
    if (other != path && !bases_.contains(other)) {
      SYNOD_TRY_ASSIGN(std::vector<Node> documents, normalized(other, directory_of(other), scope));
      bases_[other] = std::move(documents[0]);
    }
    const Node& holder = other == path ? document : bases_[other];
    const Node* base = holder["services"].find(extends["service"].text);
    if (base == nullptr) {
      return fault(extends, "services." + service.key + ".extends",
                   sources_.shown(other) + " has no such service");
    }
    SYNOD_TRY_ASSIGN(Node result, extended(*base, holder, other, scope));
    SYNOD_TRY(charge(result));
    merge(&result, service, "services.*");
    result.erase("extends");
    result.key = service.key;
    result.where = service.where;
    entered_.pop_back();
    return result;
  }

  // Loaded once, however often it is included.
  Result<const Node*> included(const Node& entry, const Scope& outer) {
    const std::vector<std::string> paths = texts_of(entry["path"]);
    if (paths.empty() || std::ranges::any_of(paths, is_remote_context)) {
      return fault(entry, "include", "needs the path of a local file");
    }
    const Node& named = entry["project_directory"];
    const std::string directory = named.is_null() ? directory_of(paths[0]) : named.text;
    const Inclusion key{outer.id, paths, directory, texts_of(entry["env_file"])};
    if (const auto known = included_.find(key); known != included_.end()) {
      SYNOD_TRY(charge(known->second));
      return &known->second;
    }
    std::string shown;
    for (const std::string& path : paths) {
      shown += (shown.empty() ? "" : " + ") + sources_.shown(path);
    }
    SYNOD_TRY(enter(shown, entry));
    // Opening a file takes as long as reading so many values.
    constexpr std::size_t values_per_file = 100;
    SYNOD_TRY(charge(entry, values_per_file));
    SYNOD_TRY_ASSIGN(Scope scope,
                     scope_of(directory, outer.variables, texts_of(entry["env_file"])));
    // Outer variables win, so a scope differs only by having more.
    scope.id = scope.variables.size() == outer.variables.size() ? outer.id : ++scopes_;
    SYNOD_TRY_ASSIGN(Node model, load_files(paths, scope));
    entered_.pop_back();
    return &(included_[key] = std::move(model));
  }

  Status include(const Node& entries, const Scope& outer, Node* document) {
    std::map<std::string, std::map<std::string, std::size_t>> indexes;  // by kind
    for (const Node& entry : entries.children) {
      SYNOD_TRY_ASSIGN(const Node* model, included(entry, outer));
      for (const char* kind : {"services", "networks", "volumes", "secrets", "configs"}) {
        for (const Node& resource : (*model)[kind].children) {
          Node& own = document->member(kind);
          auto& index = indexes[kind];
          if (index.empty()) {
            index = index_of(own);
          }
          Node merged = resource;
          if (index.contains(resource.key)) {
            merge(&merged, member_of(&own, &index, resource.key), std::string(kind) + ".*");
          }
          member_of(&own, &index, resource.key) = std::move(merged);
        }
      }
    }
    return {};
  }

  Status resolve(Node* document, const std::string& path, const Scope& scope) {
    const Node includes = (*document)["include"];
    document->erase("include");
    SYNOD_TRY(include(includes, scope, document));
    bases_.clear();
    std::vector<Node> services;
    for (const Node& service : (*document)["services"].children) {
      SYNOD_TRY_ASSIGN(Node whole, extended(service, *document, path, scope));
      services.push_back(std::move(whole));
    }
    if (!services.empty()) {
      document->member("services").children = std::move(services);
    }
    return {};
  }

  Result<Node> load_files(const std::vector<std::string>& paths, const Scope& scope) {
    Node model;
    for (const std::string& path : paths) {
      SYNOD_TRY_ASSIGN(std::vector<Node> documents, normalized(path, scope.directory, scope));
      for (Node& document : documents) {
        SYNOD_TRY(resolve(&document, path, scope));
        merge(&model, document);
      }
    }
    settle(&model);
    add_scoped_defaults(&model, scope.directory, scope.variables);
    return model;
  }

  // The outer scope, the paths, the project directory and the files of variables.
  using Inclusion =
      std::tuple<std::size_t, std::vector<std::string>, std::string, std::vector<std::string>>;

  const Files& files_;
  const LoadOptions& options_;
  Sources sources_;
  Project project_;
  std::map<std::string, Node> bases_;  // the files that `extends` has named
  std::vector<std::string> entered_;   // the files and services that are being resolved
  std::map<Inclusion, Node> included_;
  std::size_t scopes_ = 0;
  std::size_t nodes_ = 0;
};

}  // namespace

Result<Project> load(const Files& files, const LoadOptions& options) {
  return Loader(files, options).load();
}

bool names_project(const Files& files, const LoadOptions& options) {
  return Loader(files, options).find_files().has_value();
}

void add_resources_of_disabled(Project* project, const std::string& service) {
  const Node& disabled = project->disabled;
  for (const char* kind : {"volumes", "secrets"}) {
    for (const Node& use : disabled["services"][service][kind].children) {
      const std::string& source = use["source"].text;
      if (use["type"].text != "bind" && disabled[kind].find(source) != nullptr) {
        project->model.member(kind).member(source) = disabled[kind][source];
      }
    }
  }
}

bool is_compose_text(const std::string& saved) {
  const std::string content = to_utf8(saved);
  const auto documents = cli::parse_yaml_tree(content, "");
  if (documents) {
    return std::ranges::any_of(*documents, [](const Node& document) {
      return document.find("id") == nullptr &&
             (document.find("services") != nullptr || document.find("include") != nullptr);
    });
  }
  return ("\n" + content).contains("\nservices:");
}

std::string without_values(const Project& project, std::string text,
                           const std::vector<std::string>& shown) {
  const auto is_shown = [&](std::size_t begin, std::size_t end) {
    return std::ranges::any_of(shown, [&](const std::string& one) {
      const std::size_t at = text.rfind(one, begin);
      return at != std::string::npos && at + one.size() >= end;
    });
  };
  std::vector<std::pair<std::string, std::string>> all(project.inserted.begin(),
                                                       project.inserted.end());
  std::ranges::stable_sort(all, std::greater(), [](const auto& one) { return one.second.size(); });
  for (const auto& [name, value] : all) {
    // Shorter ones would hide line numbers and counts, and are no secrets.
    constexpr std::size_t hidden_size_min = 4;
    const std::string reference = "${" + name + "}";
    std::size_t at = value.size() < hidden_size_min ? std::string::npos : text.find(value);
    while (at != std::string::npos) {
      const std::size_t end = at + value.size();
      const bool is_word = (at == 0 || !is_word_character(text[at - 1])) &&
                           (end == text.size() || !is_word_character(text[end]));
      const bool hides = is_word && !is_shown(at, end);
      if (hides) {
        text.replace(at, value.size(), reference);
      }
      at = text.find(value, at + (hides ? reference.size() : 1));
    }
  }
  return text;
}

}  // namespace synod::compose
