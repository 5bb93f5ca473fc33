// `synod validate`, and the locations in the errors of `apply` and `plan`.
#include "cli/apps/validate.h"

#include <fmt/format.h>

#include <cstdio>

#include "cli/apps/ensembles.h"
#include "cli/apps/file_commands.h"
#include "cli/client/refusal.h"
#include "cli/client/services_client.h"
#include "cli/config/commands.h"
#include "cli/config/flags.h"
#include "orchestration/services/validate.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using services::SpecKind;
using services::SpecProblem;

std::string located_error(const Spec& spec, const std::vector<std::string>& steps,
                          const std::string& path, const Json& errors) {
  const Json detail = Json::object({{"path", path}, {"errors", errors}});
  return fmt::format(
      "{}: {}: {}", spec.location_of(steps), spec.name(),
      refusal_in_words(Json::object({{"details", Json::array().push(detail)}}), spec.json));
}

std::string problem_line(const Spec& spec, const SpecProblem& problem) {
  const Json* value = spec.json.at_path(fmt::format("{}", fmt::join(problem.steps, ".")));
  const auto unquoted = json::parse(value == nullptr ? "" : value->as_string());
  return located_error(spec, problem.steps, problem.field, Json::array().push(problem.message)) +
         (unquoted.ok() && unquoted->is_number() ? " (the quotes make this number a string)" : "");
}

// The scheduler decides what is wrong: it may be of another release, and a file may hold only some
// fields of an existing app.
std::string detail_line(const Spec& app, const std::string& path, const Json& errors) {
  return located_error(app, services::spec_problem(path, "").steps, path, errors);
}

Json details_of(const http::Response& response) {
  const auto answer = json::parse(response.body);
  return answer.ok() ? (*answer)["details"] : Json();
}

bool holds_jobs(const SpecFile& file) {
  if (file.documents.empty()) {
    return false;
  }
  const Json& first = file.documents.front();
  const Json& one = first.items().empty() ? first : first.items().front();
  return first.find("jobs") != nullptr || one["run"].is_object();
}

struct FileReport {
  std::vector<std::string> names;  // of its apps or jobs
  Json errors = Json::array();
  Json warnings = Json::array();
};

FileReport check_file(const std::string& path) {
  FileReport report;
  const auto file = read_spec_file(path);
  const bool jobs = file.ok() && holds_jobs(**file);
  const auto specs = !file.ok() ? Result<std::vector<Spec>>(file.error())
                     : jobs     ? jobs_in(*file)
                                : apps_in(*file);
  if (!specs.ok()) {
    report.errors.push(Json::object({{"message", specs.error().message}}));
    return report;
  }
  for (const Spec& spec : *specs) {
    report.names.push_back(spec.name());
    for (const std::string& warning :
         jobs ? std::vector<std::string>() : services::label_warnings(spec.json)) {
      report.warnings.push(spec.name() + ": " + warning);
    }
    for (const SpecProblem& problem :
         services::validate_spec(jobs                ? SpecKind::job
                                 : is_ensemble(spec) ? SpecKind::ensemble
                                                     : SpecKind::app,
                                 spec.json)) {
      report.errors.push(Json::object({{"message", problem_line(spec, problem)},
                                       {"line", std::uint64_t{spec.line_of(problem.steps)}},
                                       {"field", problem.field}}));
    }
  }
  return report;
}

}  // namespace

std::string rejection_of_app(const http::Response& response, const Spec& app) {
  std::vector<std::string> lines;
  const Json details = details_of(response);
  for (const Json& detail : details.items()) {
    lines.push_back(detail_line(app, std::string(detail["path"].as_string()), detail["errors"]));
  }
  return lines.empty() ? app.name() + ": " + message_of(response)
                       : fmt::format("{}", fmt::join(lines, "\n"));
}

std::string rejection_of_list(const http::Response& response, std::span<const Spec> apps) {
  std::vector<std::string> lines;
  const Json details = details_of(response);
  for (const Json& detail : details.items()) {
    // A path begins with the app's index, or with its name.
    const std::string path = std::string(detail["path"].as_string()) + "/";
    const Spec* app = nullptr;
    std::size_t length = 0;
    for (std::size_t i = 0; i < apps.size(); ++i) {
      for (const std::string& start :
           {fmt::format("({})/", i), fmt::format("/({})/", i), "/" + apps[i].name() + "/"}) {
        if (path.starts_with(start) && start.size() > length) {
          app = &apps[i];
          length = start.size();
        }
      }
    }
    if (app == nullptr) {
      return message_of(response);
    }
    lines.push_back(
        detail_line(*app, path.substr(length - 1, path.size() - length), detail["errors"]));
  }
  return lines.empty() ? message_of(response) : fmt::format("{}", fmt::join(lines, "\n"));
}

Error rejection_of_job(const Spec& job, const Error& error) {
  std::vector<std::string> lines;
  for (const SpecProblem& problem : services::validate_spec(SpecKind::job, job.json)) {
    lines.push_back(problem_line(job, problem));
  }
  return error.code != ErrorCode::invalid_argument || lines.empty()
             ? with_context(job.file->path + ": " + job.name(), error)
             : Error{error.code, fmt::format("{}", fmt::join(lines, "\n"))};
}

std::vector<std::string> problems_of_app(const Spec& app) {
  std::vector<std::string> lines;
  for (const SpecProblem& problem : services::validate_spec(SpecKind::app, app.json)) {
    lines.push_back(problem_line(app, problem));
  }
  return lines;
}

int validate_files(const std::vector<std::string>& arguments, OtherFormat& other) {
  std::vector<std::string> files;
  std::vector<std::string> named;  // by -f
  std::string output = "text";
  Flags flags("validate");
  flags.list("file,-f=FILE", &named, "the same as FILE");
  flags.text("output=text|json", &output, "the output format");
  other.add_flags(flags);
  flags.rest("FILE", &files,
             "JSON or YAML with complete apps or jobs, or a Compose file; - is standard input");
  flags.footer(
      "Exit code: 0 valid, 1 invalid. Permissions, quotas, secrets and capacity need a cluster:\n"
      "see `synod plan`.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  files.insert(files.end(), named.begin(), named.end());
  if (files.empty() || (output != "text" && output != "json")) {
    return fail("validate",
                Error{ErrorCode::invalid_argument,
                      files.empty() ? "missing argument FILE" : "--output is text or json"},
                "synod validate web.yaml");
  }
  TargetOptions options;
  options.output = output;
  if (const auto exit = other.run(files, flags, {"validate", {}, options})) {
    return *exit;
  }
  bool valid = true;
  Json reports = Json::array();
  for (const std::string& path : files) {
    const FileReport report = check_file(path);
    const bool ok = report.errors.items().empty();
    valid = valid && ok;
    reports.push(Json::object(
        {{"file", path}, {"valid", ok}, {"errors", report.errors}, {"warnings", report.warnings}}));
    if (output == "json") {
      continue;
    }
    for (const Json& error : report.errors.items()) {
      std::fprintf(stderr, "%s\n", std::string(error["message"].as_string()).c_str());
    }
    for (const Json& warning : report.warnings.items()) {
      fmt::print(stderr, " warning: {}\n", warning.as_string());
    }
    if (ok) {
      std::fputs(fmt::format(" {} is valid: {}\n", path, fmt::join(report.names, ", ")).c_str(),
                 stdout);
    }
  }
  if (output == "json") {
    std::fputs(fmt::format("{}\n", json::to_pretty_string(reports)).c_str(), stdout);
  }
  return valid ? exit_success : exit_failed;
}

}  // namespace synod::cli
