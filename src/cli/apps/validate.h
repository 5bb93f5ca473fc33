// What is wrong with an app or a job, with the file and line where it is written.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "cli/apps/documents.h"
#include "orchestration/services/validate.h"
#include "platform/http/message.h"

namespace synod::cli {

services::SpecKind kind_of(const Spec& spec);
std::string problem_line(const Spec& spec, const services::SpecProblem& problem);
// Warnings about unknown fields whose value is 0, false or empty.
std::vector<std::string> ignored_field_lines(const Spec& spec);

// What the scheduler would reject, a line for each error.
std::vector<std::string> problems_of_app(const Spec& app);

// The scheduler's answer to one app, a line for each error:
// `web.yaml:4: web: replicas is not a known field; did you mean "instances"?`
std::string rejection_of_app(const http::Response& response, const Spec& app);
// The same for a request that held a list of apps.
std::string rejection_of_list(const http::Response& response, std::span<const Spec> apps);
// The same for a job, whose request failed with `error`.
Error rejection_of_job(const Spec& job, const Error& error);

}  // namespace synod::cli
