#include "cli/apps/validate.h"

#include <fmt/format.h>

#include "cli/apps/ensembles.h"
#include "orchestration/services/validate.h"
#include "server/calls/refusal.h"
#include "server/calls/services_client.h"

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

// The scheduler decides what is wrong: it may be of another release, and a file may hold only some
// fields of an existing app.
std::string detail_line(const Spec& app, const std::string& path, const Json& errors) {
  return located_error(app, services::spec_problem(path, "").steps, path, errors);
}

Json details_of(const http::Response& response) {
  const auto answer = json::parse(response.body);
  return answer ? (*answer)["details"] : Json();
}

}  // namespace

std::string problem_line(const Spec& spec, const SpecProblem& problem) {
  const Json* value = spec.json.at_path(fmt::format("{}", fmt::join(problem.steps, ".")));
  const auto unquoted = json::parse(value == nullptr ? "" : value->as_string());
  return located_error(spec, problem.steps, problem.field, Json::array().push(problem.message)) +
         (unquoted && unquoted->is_number() ? " (the quotes make this number a string)" : "");
}

SpecKind kind_of(const Spec& spec) {
  return spec.is_job         ? SpecKind::job
         : spec.is_route     ? SpecKind::route
         : spec.is_pod()     ? SpecKind::pod
         : is_ensemble(spec) ? SpecKind::ensemble
                             : SpecKind::app;
}

std::vector<std::string> ignored_field_lines(const Spec& spec) {
  std::vector<std::string> lines;
  for (const SpecProblem& problem : services::ignored_fields(kind_of(spec), spec.json)) {
    lines.push_back(fmt::format("{}: {}: {} is ignored: it {}", spec.location_of(problem.steps),
                                spec.name(), problem.field, problem.message));
  }
  return lines;
}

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
      lines.clear();
      break;
    }
    lines.push_back(
        detail_line(*app, path.substr(length - 1, path.size() - length), detail["errors"]));
  }
  if (lines.empty()) {
    return apps.size() == 1 ? rejection_of_app(response, apps.front()) : message_of(response);
  }
  return fmt::format("{}", fmt::join(lines, "\n"));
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

}  // namespace synod::cli
