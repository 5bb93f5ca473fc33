// `synod validate`.
#include <fmt/format.h>

#include <cstdio>

#include "cli/apply/file_commands.h"
#include "cli/apply/sources.h"
#include "cli/apps/validate.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

struct FileReport {
  std::string path;
  std::vector<std::string> names = {};  // of what it defines
  Json errors = Json::array();
  Json warnings = Json::array();
};

FileReport failed_report(const std::string& path, const Error& error) {
  return {path, {}, Json::array().push(Json::object({{"message", error.message}}))};
}

FileReport check_file(const std::string& path, const SetFlags& set) {
  const auto file = read_with_variables(path, set.variables);
  const auto specs = file ? specs_in(*file) : Result<std::vector<Spec>>(file.error());
  if (!specs) {
    return failed_report(path, specs.error());
  }
  FileReport report{path};
  for (const Spec& spec : *specs) {
    report.names.push_back(spec.name());
    for (const std::string& warning :
         spec.is_job ? std::vector<std::string>() : services::label_warnings(spec.json)) {
      report.warnings.push(spec.name() + ": " + warning);
    }
    for (const std::string& warning : ignored_field_lines(spec)) {
      report.warnings.push(warning);
    }
    for (const auto& problem : services::validate_spec(kind_of(spec), spec.json)) {
      report.errors.push(Json::object({{"message", problem_line(spec, problem)},
                                       {"line", std::uint64_t{spec.line_of(problem.steps)}},
                                       {"field", problem.field}}));
    }
  }
  return report;
}

std::vector<FileReport> check_paths(const std::vector<std::string>& paths, const SetFlags& set) {
  std::vector<FileReport> reports;
  for (const std::string& path : paths) {
    bool are_valid = true;
    for (const std::string& file : files_at(path).value_or({})) {
      reports.push_back(check_file(file, set));
      are_valid = are_valid && reports.back().errors.items().empty();
    }
    // What only a directory as a whole can have wrong.
    if (are_valid && names_directory(path)) {
      if (const auto all = read_sources({path}, set); !all) {
        reports.push_back(failed_report(path, all.error()));
      }
    }
  }
  return reports;
}

}  // namespace

int validate_files(const std::vector<std::string>& arguments, OtherFormat& other) {
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  std::string output = "text";
  Flags flags("validate");
  flags.list("file,-f=FILE", &named, "the same as FILE");
  flags.text("output=text|json", &output, "the output format");
  SetFlags set;
  add_variable_flag(flags, &set.variables);
  other.add_flags(flags);
  flags.rest("FILE", &files, files_help);
  flags.footer(
      "Exit code: 0 valid, 1 invalid. Permissions, quotas, secrets and capacity need a cluster:\n"
      "see `synod plan`.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  files.append_range(named);
  if (files.empty() || (output != "text" && output != "json")) {
    return fail("validate",
                Error{ErrorCode::invalid_argument,
                      files.empty() ? "missing argument FILE" : "--output is text or json"},
                "synod validate web.yaml");
  }
  TargetOptions options;
  options.output = output;
  if (const auto exit = run_other_format(other, files, flags, {"validate", {}, options})) {
    return *exit;
  }
  bool valid = true;
  Json reports = Json::array();
  for (const FileReport& report : check_paths(files, set)) {
    const std::string& path = report.path;
    const bool ok = report.errors.items().empty();
    valid = valid && ok;
    reports.push(Json::object(
        {{"file", path}, {"valid", ok}, {"errors", report.errors}, {"warnings", report.warnings}}));
    if (output == "json") {
      continue;
    }
    for (const Json& error : report.errors.items()) {
      stdio::println(stderr, "{}", std::string(error["message"].as_string()));
    }
    for (const Json& warning : report.warnings.items()) {
      stdio::println(stderr, " warning: {}", warning.as_string());
    }
    if (ok) {
      stdio::println(" {} is valid: {}", path, fmt::join(report.names, ", "));
    }
  }
  if (output == "json") {
    stdio::println("{}", json::to_pretty_string(reports));
  }
  return valid ? exit_success : exit_failed;
}

}  // namespace synod::cli
