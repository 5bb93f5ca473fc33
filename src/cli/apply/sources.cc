#include "cli/apply/sources.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>

#include "cli/apply/variables.h"
#include "cli/apps/validate.h"
#include "cli/client/named.h"
#include "orchestration/services/apply/fields.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

namespace fs = std::filesystem;

bool has_compose_file(const fs::path& directory) {
  std::error_code error;
  return std::ranges::any_of(
      std::initializer_list<const char*>{"compose.yaml", "compose.yml", "docker-compose.yaml",
                                         "docker-compose.yml"},
      [&](const char* name) { return fs::exists(directory / name, error); });
}

// "\nOWNER/NAME" of the checkout's first remote, without the host and credentials, which vary.
std::string repository_line(fs::path directory) {
  for (; directory.has_relative_path(); directory = directory.parent_path()) {
    std::ifstream config(directory / ".git/config");
    for (std::string line; std::getline(config, line);) {
      const auto words = text::fields(line, " \t=:/@");
      if (words.size() > 2 && words.front() == "url") {
        const std::string_view name = words.back();
        return fmt::format("\n{}/{}", words[words.size() - 2], name.substr(0, name.rfind(".git")));
      }
    }
  }
  return "";
}

Status check_defined_once(const std::vector<Spec>& specs) {
  std::map<std::string, const Spec*> first;
  for (const Spec& spec : specs) {
    const std::string key = spec.is_job ? "job " + job_id_of(spec.name())
                                        : (spec.is_route ? "route:" : "") + spec.name();
    if (const auto [other, is_new] = first.emplace(key, &spec); !is_new) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("{}: {} is also defined at {}", spec.location_of({"id"}), key,
                               other->second->location_of({"id"}))};
    }
  }
  return {};
}

Result<std::vector<Spec>> read_source(const std::string& path, const SetFlags& flags) {
  SYNOD_TRY_ASSIGN(const std::vector<std::string> files, files_at(path, flags.allows_empty));
  std::vector<Spec> all;
  for (const std::string& one : files) {
    SYNOD_TRY_ASSIGN(const auto file, read_with_variables(one, flags.variables));
    SYNOD_TRY_ASSIGN(std::vector<Spec> specs, specs_in(file));
    std::ranges::move(specs, std::back_inserter(all));
  }
  if (names_directory(path)) {
    SYNOD_TRY(check_defined_once(all));
    return in_dependency_order(std::move(all));
  }
  return all;
}

}  // namespace

bool names_directory(const std::string& path) {
  std::error_code error;
  return path != "-" && fs::is_directory(path, error);
}

Result<std::vector<std::string>> files_at(const std::string& path, bool may_be_empty) {
  if (!names_directory(path)) {
    return std::vector{path};
  }
  std::vector<std::string> files;
  std::error_code error;
  for (fs::directory_iterator it(path, error), end; !error && it != end; it.increment(error)) {
    const std::string ending = text::to_lower(it->path().extension().string());
    if ((ending == ".json" || ending == ".yaml" || ending == ".yml") &&
        !it->path().filename().string().starts_with('.') && !names_directory(it->path())) {
      files.push_back(it->path());
    }
  }
  if (error || (files.empty() && !may_be_empty)) {
    return Error{ErrorCode::invalid_argument,
                 path + ": " + (error ? error.message() : "has no .json, .yaml or .yml file")};
  }
  std::ranges::sort(files);
  return files;
}

void add_variable_flag(Flags& flags, std::vector<std::string>* assignments) {
  flags.list("var=NAME=VALUE", assignments, "replace ${var.NAME} in the files; may be repeated");
}

Result<std::shared_ptr<const SpecFile>> read_with_variables(
    const std::string& path, const std::vector<std::string>& assignments) {
  SYNOD_TRY_ASSIGN(const FileVariables variables, parse_variables(assignments));
  SYNOD_TRY_ASSIGN(const std::string saved, read_content(path, limits::document_size));
  const auto text = substitute_variables(to_utf8(saved), variables);
  auto documents = text ? parse_documents(*text, path) : text.error();
  if (!documents) {
    return with_context(path, documents.error());
  }
  return std::make_shared<const SpecFile>(SpecFile{path, *text, *std::move(documents)});
}

Result<std::vector<Spec>> read_sources(const std::vector<std::string>& paths,
                                       const SetFlags& flags) {
  std::vector<Spec> all;
  std::vector<Spec> jobs;
  for (const std::string& path : paths) {
    SYNOD_TRY_ASSIGN(std::vector<Spec> specs, read_source(path, flags));
    for (Spec& spec : specs) {
      if ((flags.are_complete || flags.are_partial) && kind_of(spec) == services::SpecKind::app) {
        spec.json.set(services::apply_as_field, flags.are_complete ? "complete" : "partial");
      }
      (spec.is_job || spec.is_route ? jobs : all).push_back(std::move(spec));
    }
  }
  std::ranges::move(in_dependency_order(std::move(jobs)), std::back_inserter(all));
  return all;
}

std::optional<int> run_other_format(OtherFormat& other, const std::vector<std::string>& paths,
                                    const Flags& flags, const ChangeOptions& options) {
  const std::string& first = paths.front();
  // Standard input is never a Compose file, so that only its flags are rejected.
  const bool is_ours =
      names_directory(first) && !has_compose_file(first) && !other.has_directory(first);
  return other.run(is_ours ? std::vector<std::string>{"-"} : paths, flags, options);
}

void SetFlags::add_to(Flags& flags) {
  add_variable_flag(flags, &variables);
  flags.toggle("prune", &prunes,
               "delete what was applied from this directory and has left it; never a volume");
  flags.text("set=NAME", &name,
             "identify the directory by this name instead of its machine and path, as in CI");
  flags.toggle("allow-empty", &allows_empty,
               "with --prune and --set: an empty directory prunes the whole set");
  flags.toggle("complete", &are_complete,
               "reset the fields that an app's file no longer sets, whatever it omits");
  flags.toggle("partial", &are_partial, "change only the fields that an app's file names");
}

Status SetFlags::check(const std::vector<std::string>& paths) const {
  if (are_complete && are_partial) {
    return Error{ErrorCode::invalid_argument, "--complete and --partial exclude each other"};
  }
  if (allows_empty && (!prunes || name.empty())) {
    return Error{ErrorCode::invalid_argument, "--allow-empty needs --prune and --set"};
  }
  const bool is_directory = paths.size() == 1 && names_directory(paths.front());
  if ((prunes || !name.empty()) && (!is_directory || has_compose_file(paths.front()))) {
    return Error{ErrorCode::invalid_argument,
                 std::string(prunes ? "--prune" : "--set") +
                     " needs exactly one directory, without a Compose file"};
  }
  return {};
}

std::string SetFlags::set_of(Session& session, const Spec& spec) const {
  if (!name.empty()) {
    return name;
  }
  std::error_code error;
  const std::string& path = spec.file->path;
  if (path == "-" || !fs::is_regular_file(path, error)) {
    return "";
  }
  // Only the directory is resolved: a link to a file elsewhere is one of its files.
  const fs::path directory = fs::canonical(fs::absolute(path, error).parent_path(), error);
  return error ? ""
               : session.machine().host().name() + ":" + directory.string() +
                     repository_line(directory);
}

void warn_of_ignored_fields(const std::vector<Spec>& specs) {
  for (const Spec& spec : specs) {
    for (const std::string& line : ignored_field_lines(spec)) {
      stdio::println(stderr, " warning: {}", line);
    }
  }
}

}  // namespace synod::cli
