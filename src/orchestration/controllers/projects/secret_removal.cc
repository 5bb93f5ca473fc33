#include "orchestration/controllers/projects/secret_removal.h"

#include <algorithm>

#include "orchestration/controllers/projects/core/project.h"
#include "orchestration/rights/secrets.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/reach.h"
#include "orchestration/services/spec/app_secrets.h"

namespace synod::projects {
namespace {

// Of a pod's or a job's definition.
bool names_secret(const std::string& definition, const std::string& secret) {
  const json::Value read =
      definition.empty() ? json::Value() : json::parse(definition).value_or({});
  return std::ranges::any_of(read["secrets"].members(), [&secret](const auto& one) {
    return access::place_of_app(one.second["source"].as_string()) == secret;
  });
}

bool uses_secret(const services::core::App& app, const std::string& secret) {
  const auto is_it = [&secret](const auto& one) {
    return access::place_of_app(one.second) == secret;
  };
  return names_secret(app.pod, secret) ||
         (!app.secrets.empty() && std::ranges::any_of(services::secrets_of(app).sources, is_it));
}

Names users_of(const std::string& secret, const services::core::Core& apps,
               const services::jobs::Core& jobs, const access::Pass& pass) {
  Names users;
  for (const auto& [name, entry] : apps.apps()) {
    if (!entry.removed &&
        (uses_secret(entry.app, secret) || (entry.former && uses_secret(*entry.former, secret)))) {
      const std::string place = services::place_of(entry);
      users.insert(pass.may(access::Right::see, place) ? place : "another app");
    }
  }
  for (const auto& [id, record] : jobs.jobs()) {
    if (!record.removed && names_secret(record.job.run, secret)) {
      users.insert(pass.may(access::Right::see, access::place_of_job(id)) ? "job " + id : "a job");
    }
  }
  return users;
}

}  // namespace

void serve_secret_removal(http::Router& router, const services::core::Core& apps,
                          const services::jobs::Core& jobs,
                          const std::unique_ptr<rights::Keeper>& keeper) {
  const auto remove = [&apps, &jobs, &keeper](const http::Request& request,
                                              http::Responder responder) {
    const std::string secret = access::place_of_app(request.params.at("id"));
    if (auto no = services::forbidden(request.pass, access::Right::change, secret)) {
      return responder.respond(*std::move(no));
    }
    if (const Names users = users_of(secret, apps, jobs, request.pass); !users.empty()) {
      return responder.respond(
          services::answer(409, json::Value::object({{"users", list_of(users)}})));
    }
    keeper->change(
        rights::to_remove_secret(secret, {request.pass.who(), true}),
        [to = std::make_shared<http::Responder>(std::move(responder))](const Status& done) {
          to->respond(done
                          ? http::json_response(200, "{}")
                          : services::refusal(done.error().code == ErrorCode::not_found ? 404 : 503,
                                              done.error().message));
        });
  };
  router.add("DELETE", "/synod/v1/secrets/{id...}", {access::Right::change, access::Where::app},
             remove);
}

}  // namespace synod::projects
