#include "orchestration/controllers/projects/core/moves.h"

#include <fmt/format.h>

namespace synod::projects {
namespace {

void fail_move(const Step& step, std::string_view why, Operation* operation) {
  abort(operation,
        fmt::format("nothing was deployed, because {} cannot be moved: {}", step.object, why));
  for (const auto& [id, agent] : operation->request.moves.members()) {
    operation->steps.push_back({Step::Kind::start_app, id.substr(1)});
    if (id == "/" + step.object) {
      break;  // the later ones were not stopped
    }
  }
}

}  // namespace

void add_move_steps(Operation* operation) {
  using enum Step::Kind;
  for (const auto& [id, agent] : operation->request.moves.members()) {
    for (const Step::Kind kind : {stop_app, await_stop, move_volumes}) {
      operation->steps.push_back({kind, id.substr(1), std::string(agent.as_string())});
    }
  }
}

bool is_move(const Step& step) {
  return step.kind == Step::Kind::move_volumes || step.kind == Step::Kind::await_move;
}

Call move_call(const Step& step) {
  const std::string route = "/synod/v1/volume-operations";
  if (step.kind == Step::Kind::await_move) {
    return {"GET", route + "/" + step.detail};
  }
  const auto body =
      json::Value::object({{"kind", "move"}, {"app", step.object}, {"agent_id", step.agent_id}});
  return {"POST", route, {}, json::to_string(body)};
}

bool advance_move(Operation* operation, int status, const json::Value& body) {
  const Step step = operation->steps.front();
  const bool begins = step.kind == Step::Kind::move_volumes;
  if (status == 200 && body["step"].as_string() != "done") {
    operation->steps.front().kind = Step::Kind::await_move;
    operation->steps.front().detail = body["id"].as_string();
    return begins;
  }
  operation->steps.pop_front();
  const bool has_no_volumes = begins && status == 404;
  if (!operation->failure.empty()) {
    fail_move(step, operation->failure, operation);
  } else if (status == 200 ? !body["failure"].is_null() : !has_no_volumes) {
    fail_move(step, (status == 200 ? body["failure"] : body)["message"].as_string(), operation);
  } else {
    for (const json::Value& note : body["notes"].items()) {
      operation->notes.emplace_back(note.as_string());
    }
  }
  return true;
}

}  // namespace synod::projects
