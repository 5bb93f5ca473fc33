#include "orchestration/controllers/apply/routes.h"

#include <algorithm>
#include <cstdlib>

#include "orchestration/controllers/apply/shares.h"
#include "orchestration/controllers/apply/steps.h"
#include "orchestration/services/explain/idempotency.h"
#include "orchestration/services/marathon/answers.h"
#include "orchestration/services/marathon/author.h"
#include "orchestration/services/marathon/reach.h"
#include "platform/ports/entropy.h"

namespace synod::applies {
namespace {

using Json = json::Value;
using services::answer;
using services::refusal;

Json step_view(const ApplyController::Entry& entry, std::size_t index) {
  const Apply& apply = entry.record.apply;
  const Step& step = apply.steps[index];
  const auto warnings = entry.warnings.find(index);
  return Json::object(
      {{"kind", to_string(step.kind)},
       {"paths", Json::Array(step.paths.begin(), step.paths.end())},
       {"state", step_state(apply.status, index)},
       {"deployment", deployment_of(entry.record, index)},
       {"unready",
        apply.status.unready.contains(index) || entry.degraded_ensembles.contains(index)},
       {"assessed", index != apply.status.current || entry.rollouts.contains(index)},
       {"warnings", warnings == entry.warnings.end()
                        ? Json::Array()
                        : Json::Array(warnings->second.begin(), warnings->second.end())}});
}

bool awaits_promotion(const ApplyController::Entry& entry) {
  const Apply& apply = entry.record.apply;
  const Status& status = apply.status;
  if (status.current == apply.steps.size()) {
    return !status.paused.empty();
  }
  return entry.is_hold_confirmed &&
         std::ranges::any_of(awaited_steps(apply.steps, status),
                             [&status](std::size_t step) { return status.paused.contains(step); });
}

// `only`: the number of a step; "": all.
Json apply_view(const ApplyController::Entry& entry, const std::string& only = "") {
  const Record& record = entry.record;
  const Status& status = record.apply.status;
  const std::size_t first = std::strtoull(only.c_str(), nullptr, 10);
  Json steps = Json::array();
  for (std::size_t i = first; i < record.apply.steps.size() && (only.empty() || i == first); ++i) {
    steps.push(step_view(entry, i));
  }
  const bool runs = status.state == State::running;
  const bool is_paused = runs && awaits_promotion(entry);
  const bool is_crash_looping = std::ranges::any_of(
      entry.rollouts, [](const auto& one) { return one.second.is_crash_looping; });
  Json view = Json::object({{"id", record.apply.id},
                            {"state", is_paused ? "paused" : to_string(status.state)},
                            {"message", runs ? waits_for(entry) : status.message},
                            {"crash_loop", is_crash_looping},
                            {"author", record.author},
                            {"ended_at_ms", record.ended_ms},
                            {"steps", std::move(steps)},
                            {"pruned", record.pruned}});
  return record.rejection.is_null() ? view : view.set("rejection", record.rejection);
}

std::optional<http::Response> forbidden_apply(const access::Pass& pass, access::Right right,
                                              const Apply& apply) {
  for (const std::string& path : paths_of(apply)) {
    if (auto no = services::forbidden(pass, right, path)) {
      return no;
    }
  }
  return std::nullopt;
}

class Routes {
 public:
  Routes(ApplyController& controller, ports::Lane& lane, const std::string& store_trouble,
         HasBudget has_budget)
      : controller_(controller),
        lane_(lane),
        store_trouble_(store_trouble),
        has_budget_(std::move(has_budget)) {}

  void create(const http::Request& request, http::Responder responder) const {
    http::Response refused;
    const auto body = services::body_of(request, &refused);
    if (!body) {
      return responder.respond(std::move(refused));
    }
    services::Faults faults;
    Record record = record_of_request(*body, &faults);
    if (auto no = faults.empty() ? why_not_change(request, record.apply) : refusal(faults)) {
      return responder.respond(*std::move(no));
    }
    std::string unique = services::id_of_request(request);
    unique = unique.empty() ? synod::to_string(lane_.entropy().uuid()) : unique;
    const std::string id = "apply:" + unique.substr(unique.rfind('-') + 1);
    if (controller_.all().contains(id) && find(request, id) == nullptr) {
      return responder.respond(refusal(409, "The idempotency key is in use"));
    }
    if (!controller_.all().contains(id) && has_budget_(request.pass, first_path(record.apply))) {
      if (const std::string why = why_too_many(controller_.all(), record.apply); !why.empty()) {
        return responder.respond(refusal(422, why));
      }
    }
    record.apply.id = id;
    record.author = services::author_of(request);
    record.caller = request.pass.who();
    controller_.begin(std::move(record), request.pass, answer_later(id, 201, std::move(responder)));
  }

  // With ?pending=PATH: the last apply of that object, if it has not deployed it.
  void list(const http::Request& request, http::Responder responder) const {
    const std::string path = services::query_of(request, "pending");
    std::map<std::int64_t, const ApplyController::Entry*, std::greater<>> visible;
    for (const auto& [id, entry] : controller_.all()) {
      if (find(request, id) != nullptr) {
        visible[entry.record.number] = &entry;
      }
    }
    Json applies = Json::array();
    for (const auto& [number, entry] : visible) {
      const Apply& apply = entry->record.apply;
      const auto step = std::ranges::find_if(
          apply.steps, [&path](const Step& one) { return std::ranges::contains(one.paths, path); });
      const auto index = static_cast<std::size_t>(step - apply.steps.begin());
      if (path.empty()) {
        applies.push(apply_view(*entry));
      } else if (step != apply.steps.end()) {
        if (index >= apply.status.current + (apply.status.is_submitted ? 1 : 0) &&
            apply.status.state != State::cancelled) {
          applies.push(apply_view(*entry, std::to_string(index)));
        }
        break;
      }
    }
    responder.respond(answer(200, Json::object({{"applies", std::move(applies)}})));
  }

  void show_or_cancel(const http::Request& request, http::Responder responder) const {
    const std::string& id = request.params.at("id");
    const ApplyController::Entry* entry = find(request, id);
    if (entry == nullptr) {
      responder.respond(refusal(404, id + " does not exist, or ended too long ago"));
    } else if (request.method != "DELETE") {
      responder.respond(answer(200, apply_view(*entry, services::query_of(request, "step"))));
    } else if (auto no = why_not_change(request, entry->record.apply)) {
      responder.respond(*std::move(no));
    } else {
      controller_.cancel(id, services::author_of(request),
                         answer_later(id, 200, std::move(responder)));
    }
  }

 private:
  const ApplyController::Entry* find(const http::Request& request, const std::string& id) const {
    const auto found = controller_.all().find(id);
    return found == controller_.all().end() ||
                   forbidden_apply(request.pass, access::Right::read, found->second.record.apply)
               ? nullptr
               : &found->second;
  }

  std::optional<http::Response> why_not_change(const http::Request& request,
                                               const Apply& apply) const {
    auto no = forbidden_apply(request.pass, access::Right::change, apply);
    return no || store_trouble_.empty()
               ? no
               : refusal(503, "Nothing can be stored at the moment: " + store_trouble_);
  }

  std::function<void()> answer_later(const std::string& id, int status,
                                     http::Responder responder) const {
    return [&controller = controller_, id, status,
            to = std::make_shared<http::Responder>(std::move(responder))] {
      to->respond(answer(status, apply_view(controller.all().at(id))));
    };
  }

  ApplyController& controller_;
  ports::Lane& lane_;
  const std::string& store_trouble_;
  HasBudget has_budget_;
};

}  // namespace

void serve_applies(http::Router& router, const operations::FindLeader& find,
                   ApplyController& controller, ports::Lane& lane, const std::string& store_trouble,
                   const HasBudget& has_budget) {
  using access::Right;
  using access::Where;
  const Routes routes(controller, lane, store_trouble, has_budget);
  const http::Handler one =
      operations::leader_route(find, std::bind_front(&Routes::show_or_cancel, routes));
  router.add("POST", "/synod/v1/applies", {Right::change, Where::behind},
             operations::leader_route(find, std::bind_front(&Routes::create, routes)));
  router.add("GET", "/synod/v1/applies", {Right::read, Where::behind},
             operations::leader_route(find, std::bind_front(&Routes::list, routes)));
  router.add("GET", "/synod/v1/applies/{id}", {Right::read, Where::behind}, one);
  router.add("DELETE", "/synod/v1/applies/{id}", {Right::change, Where::behind}, one);
}

}  // namespace synod::applies
