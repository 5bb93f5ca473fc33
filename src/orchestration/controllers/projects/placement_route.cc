#include "orchestration/controllers/projects/placement_route.h"

#include <algorithm>

#include "orchestration/compose/translate.h"
#include "orchestration/controllers/projects/core/planning_json.h"
#include "orchestration/operations/local_call.h"
#include "orchestration/services/core/storage/image_volumes.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/spec/app_json.h"
#include "platform/access/limits.h"
#include "platform/http/client.h"
#include "platform/http/members.h"
#include "platform/ports/submit.h"

namespace synod::projects {
namespace {

class PlacementRoute {
 public:
  explicit PlacementRoute(PlacementSources sources)
      : sources_(std::move(sources)),
        client_(sources_.lane, sources_.network, {.tls = sources_.tls}) {}

  void serve(const http::Request& request, http::Responder responder) {
    constexpr std::size_t body_size_max = 256 << 10;
    constexpr std::size_t plans_of_namespace_max = 4;
    constexpr std::size_t plans_max = 32;
    // Whoever may change everything takes the planner's time from nobody else.
    const bool is_bounded = !request.pass.may_everywhere(access::Right::change);
    auto asked = is_bounded && request.body.size() > body_size_max
                     ? Error{ErrorCode::too_large, "the project is too large to plan"}
                     : plan_request_from(json::parse(request.body).value_or({}), is_bounded);
    if (!asked) {
      return responder.respond(services::refusal(
          asked.error().code == ErrorCode::too_large ? 413 : 422, asked.error().message));
    }
    // It tells only of what the caller may read, so the deployment is what is denied.
    const bool may_read = request.pass.may(access::Right::read, asked->group);
    const std::string top = may_read ? access::top_of(asked->group) : "";
    if (jobs_.size() >= plans_max || jobs_.count(top) >= plans_of_namespace_max) {
      return responder.respond(services::refusal(429, "Too many projects are being planned"));
    }
    ask_master(jobs_.emplace(top, Job{*std::move(asked), request.pass, std::move(responder)}));
  }

 private:
  struct Job {
    PlanRequest request;
    access::Pass pass;
    http::Responder responder;
    ClusterState state = {};
    std::unique_ptr<http::Call> master_call = {};
    std::shared_ptr<void> volumes_call = {};
  };
  using Jobs = std::multimap<std::string, Job>;  // by namespace

  static json::Value document_of(const http::Response& response) {
    return json::parse(response.body, {.size_bytes_max = SIZE_MAX, .values_max = SIZE_MAX})
        .value_or({});
  }

  void finish(Jobs::iterator job, http::Response response) {
    job->second.responder.respond(std::move(response));
    sources_.lane.after(Duration(), scope_.wrap([this, job] { jobs_.erase(job); }));
  }

  void ask_master(Jobs::iterator job) {
    const auto master = sources_.master();
    if (!master) {
      return finish(job, services::refusal(503, "No master is the leader at the moment"));
    }
    http::Request request;
    request.target = "/synod/v1/cluster";
    http::sign(&request.headers, sources_.vouch, access::of_the_cluster());
    job->second.master_call = client_.request(
        *master, std::move(request), {.body_size_bytes_max = 256 << 20},
        [this, job](const Result<http::Response>& answer) {
          if (!answer || answer->status != 200) {
            return finish(job, services::refusal(503, "The master has not listed the agents"));
          }
          job->second.state.cluster = document_of(*answer);
          read_apps(job->second);
          needs_volumes(job->second.request, job->second.state) ? list_volumes(job) : compute(job);
        });
  }

  void read_apps(Job& job) const {
    const Key key{job.request.group, job.request.file.name};
    const auto record = sources_.projects.projects().find(key);
    if (record != sources_.projects.projects().end() &&
        job.pass.may(access::Right::read, key.group)) {
      job.state.spans = record->second.spans;
      job.state.directories = sources_.projects.directories_of(key);
    }
    for (const auto& [name, entry] : sources_.core.apps()) {
      const auto project = entry.app.labels.find(compose::project_label);
      if (entry.removed || project == entry.app.labels.end() || project->second != key.name ||
          !job.pass.may(access::Right::read, "/" + name)) {
        continue;
      }
      job.state.apps.push_back(services::app_to_json(entry.app));
      for (const auto& [index, instance] : entry.instances) {
        // `up` takes the volumes of an image along, so these give it no home.
        if (services::core::declared_keeps(services::core::Core::ran(entry, instance)) ==
            services::core::Keeps::volumes) {
          job.state.homes["/" + name][services::core::place_of(index)] =
              instance.home.empty() ? instance.agent_id : instance.home;
        }
      }
    }
  }

  void list_volumes(Jobs::iterator job) {
    http::Request request =
        http_request_of({"GET", "/synod/v1/stored-volumes", {{"sizes", "false"}}});
    request.pass = job->second.pass;
    job->second.volumes_call = operations::call_locally(
        sources_.routes, std::move(request), scope_.wrap([this, job](const http::Response& answer) {
          if (answer.status >= 500) {
            return finish(job, answer);
          }
          job->second.state.volumes = answer.status == 200 ? document_of(answer) : json::Value();
          compute(job);
        }));
  }

  void compute(Jobs::iterator job) {
    ports::submit(
        sources_.lane, sources_.worker,
        [request = std::move(job->second.request), state = std::move(job->second.state)] {
          return json::to_string(to_json(plan_placement(request, state)));
        },
        scope_.wrap([this, job](std::string plan) {
          finish(job, http::json_response(200, std::move(plan)));
        }));
  }

  const PlacementSources sources_;
  http::Client client_;
  Jobs jobs_;
  ports::Scope scope_;
};

}  // namespace

void serve_placement(http::Router& router, const operations::FindLeader& find,
                     PlacementSources sources) {
  constexpr char path[] = "/synod/v1/projects/placement";
  const auto route = std::make_shared<PlacementRoute>(std::move(sources));
  router.add("POST", path, {access::Right::read, access::Where::behind},
             operations::leader_route(find, std::bind_front(&PlacementRoute::serve, route)));
  router.describe("POST", path, http::read_only);
}

}  // namespace synod::projects
