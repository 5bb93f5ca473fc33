#include "orchestration/controllers/projects/routes.h"

#include "orchestration/compose/service.h"
#include "orchestration/controllers/projects/core/operation_json.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/ports/entropy.h"

namespace synod::projects {
namespace {

using access::Right;
using services::refusal;

struct Routes {
  ProjectController& controller;
  ports::Lane& lane;
  const std::string& store_trouble;
  HasBudget has_budget;

  bool is_one_too_many(const access::Pass& pass, const Key& key) const {
    constexpr int projects_max = 200;
    return !controller.projects().contains(key) && has_budget(pass, key.group) &&
           std::ranges::count(controller.projects(), access::top_of(key.group),
                              [](const auto& one) { return access::top_of(one.first.group); }) >=
               projects_max;
  }

  // Finished ones count too, for as long as they are stored.
  bool has_too_many_operations(const access::Pass& pass, const Key& key) const {
    constexpr std::size_t bytes_max = 16 << 20;
    constexpr std::size_t bytes_min = 16 << 10;
    std::size_t bytes = 0;
    for (const auto& [id, entry] : controller.entries()) {
      if (access::top_of(entry.operation.request.project.group) == access::top_of(key.group)) {
        bytes += std::max(entry.size_bytes, bytes_min);
      }
    }
    return bytes >= bytes_max && has_budget(pass, key.group);
  }

  void list(const http::Request& request, http::Responder responder) const {
    const std::string like = services::query_of(request, "like");
    json::Value rows = json::Value::array();
    for (const auto& [key, project] : controller.projects()) {
      if ((like.empty() || compose::id_of(like) == compose::id_of(key.name)) &&
          request.pass.may(Right::read, key.group)) {
        json::Value row = to_json(key, project);
        rows.push(like.empty() ? row : row.set("directories", controller.directories_of(key)));
      }
    }
    responder.respond(services::answer(200, json::Value::object({{"projects", rows}})));
  }

  void create(const http::Request& request, http::Responder responder) const {
    http::Response refused;
    const auto body = services::body_of(request, &refused);
    if (!body) {
      return responder.respond(std::move(refused));
    }
    auto asked = request_from(*body);
    if (auto no = asked ? why_not_change(request, *asked) : refusal(422, asked.error().message)) {
      return responder.respond(*std::move(no));
    }
    if (is_one_too_many(request.pass, asked->project)) {
      return responder.respond(refusal(
          422, "A namespace has at most 200 Compose projects. Remove one: synod compose down -v"));
    }
    std::string id = services::id_of_request(request);
    id = id.empty() ? to_string(lane.entropy().uuid()) : id;
    if (const auto* earlier = controller.find(id);
        earlier != nullptr && earlier->operation.request.project != asked->project) {
      return responder.respond(refusal(409, "The idempotency key is in use"));
    }
    if (controller.find(id) == nullptr && has_too_many_operations(request.pass, asked->project)) {
      return responder.respond(refusal(429,
                                       "A namespace runs at most 1,024 Compose commands, or 16 MB "
                                       "of them, in five minutes. Try again later"));
    }
    const auto to = std::make_shared<http::Responder>(std::move(responder));
    const Status begun = controller.begin(id, *std::move(asked), request,
                                          [*this, id, to] { to->respond(view(201, id)); });
    if (!begun) {
      to->respond(refusal(409, begun.error().message));
    }
  }

  void show_or_cancel(const http::Request& request, http::Responder responder) const {
    const std::string& id = request.params.at("id");
    const auto* entry = controller.find(id);
    if (entry == nullptr ||
        !request.pass.may(Right::read, entry->operation.request.project.group)) {
      responder.respond(refusal(404, "The operation does not exist, or ended too long ago"));
    } else if (request.method != "DELETE") {
      responder.respond(view(200, id));
    } else if (auto no = why_not_change(request, entry->operation.request)) {
      responder.respond(*std::move(no));
    } else {
      const auto to = std::make_shared<http::Responder>(std::move(responder));
      controller.cancel(id, "cancelled by " + services::author_of(request),
                        [*this, id, to] { to->respond(view(200, id)); });
    }
  }

  http::Response view(int status, const std::string& id) const {
    return services::answer(status, view_of(controller.find(id)->operation).set("id", id));
  }

  std::optional<http::Response> why_not_change(const http::Request& request,
                                               const Request& asked) const {
    auto no = services::forbidden(request.pass, Right::change, asked.project.group);
    return no || store_trouble.empty()
               ? no
               : refusal(503, "Nothing can be stored at the moment: " + store_trouble);
  }
};

}  // namespace

void serve_projects(http::Router& router, const operations::FindLeader& find,
                    ProjectController& controller, ports::Lane& lane,
                    const std::string& store_trouble, const HasBudget& has_budget) {
  const Routes routes{controller, lane, store_trouble, has_budget};
  const auto on = [&](const char* method, const std::string& rest, Right right, auto work) {
    router.add(method, "/synod/v1/projects" + rest, {right, access::Where::behind},
               operations::leader_route(find, std::bind_front(work, routes)));
  };
  on("GET", "", Right::see, &Routes::list);
  on("POST", "/operations", Right::change, &Routes::create);
  on("GET", "/operations/{id}", Right::read, &Routes::show_or_cancel);
  on("DELETE", "/operations/{id}", Right::change, &Routes::show_or_cancel);
}

}  // namespace synod::projects
