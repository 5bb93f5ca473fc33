// What is done beside a task by way of a master: commands, their input and output, files. The agent
// trusts its master, so every caller is checked here: all but owners need the permission where the
// task lies, and the agent then holds the call to that task's container.

#include <set>

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/recordio.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "platform/access/at_task.h"

namespace synod::master {

namespace {

std::string named_in(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

// What cannot be read the agent refuses by itself.
access::Right right_needed(const http::Request& request) {
  if (request.in_pieces) {
    return access::Right::enter;
  }
  const auto encoding = mesos::encoding_of(std::string(request.headers.get("Content-Type")));
  mesos::v1::agent::Call call;
  if (request.method != "POST" || !encoding || !mesos::decode(*encoding, request.body, call)) {
    return access::Right::read;
  }
  return access::right_at_task(mesos::v1::agent::Call::Type_Name(call.type()),
                               call.attach_container_output().container_id().has_parent());
}

// Of a request that names no task. What is not listed here needs at least `read` everywhere.
access::Right right_at_agent(const http::Request& request) {
  if ((request.method != "GET" && request.method != "HEAD") ||
      request.params.at("rest").contains("v1/content")) {
    return access::Right::own;
  }
  const std::string& path = request.params.at("rest");
  const bool is_status = path == "metrics" || path == "metrics/snapshot" ||
                         path == "metrics/ingress" || path == "synod/v1/node";
  return is_status && !request.in_pieces ? access::Right::see : right_needed(request);
}

// Tasks that share an executor share its container.
std::set<std::string> places_beside(const core::View& view, const core::TaskView& task) {
  const Places places(view);
  std::set<std::string> found{places.of(task)};
  for (const auto& agent : view.agents) {
    for (const core::TaskView& other : agent->tasks) {
      if (!task.executor.empty() && other.agent == task.agent &&
          other.framework == task.framework && other.executor == task.executor) {
        found.insert(places.of(other));
      }
    }
  }
  return found;
}

std::optional<access::Refusal> judge_all(const access::Pass& pass, access::Right right,
                                         const std::set<std::string>& places) {
  std::optional<access::Refusal> refused;
  for (const std::string& place : places) {
    refused = refused ? refused : pass.judge(right, place);
  }
  return refused;
}

// As a command that writes to standard error says it, to who reads its output.
Bytes last_words(const http::Request& request, const std::string& why) {
  mesos::v1::agent::ProcessIO io;
  io.set_type(mesos::v1::agent::ProcessIO::DATA);
  io.mutable_data()->set_type(mesos::v1::agent::ProcessIO::Data::STDERR);
  io.mutable_data()->set_data("\r\n" + why + "\r\n");
  const auto encoding =
      mesos::acceptable_encoding(std::string(request.headers.get("Message-Accept")));
  return request.headers.has("Message-Accept") && encoding
             ? mesos::encode_record(mesos::encode(*encoding, io))
             : "";
}

}  // namespace

// Who may do everything is held to no task, but the audit tells at which place they were.
void ApiServer::ask_agent_for_owner(const http::Request& request, const AskedTask& asked,
                                    http::Responder responder) {
  if (asked.task.empty()) {
    pass_to_agent(request, std::move(responder));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  with_picture([this, asked, request, to] {
    if (const auto* task = find_task(*picture_->view, asked.framework, asked.task)) {
      const std::string place = Places(*picture_->view).of(*task);
      static_cast<void>(request.pass.judge(asked.right, place));  // notes the place, and rehearses
    }
    pass_to_agent(request, std::move(*to));
  });
}

void ApiServer::ask_agent(const http::Request& request, http::Responder responder) {
  const std::string& path = request.params.at("rest");
  const core::TaskId id{named_in(request, "task")};
  const core::FrameworkId framework{named_in(request, "framework")};
  const access::Right right = right_needed(request);
  if (path == "version" || path == "health") {
    pass_to_agent(request, std::move(responder));
    return;
  }
  // Also while access control is off: then other Unix users have only `see`.
  if (request.pass.may_everywhere(access::Right::own)) {
    ask_agent_for_owner(request, {framework, id, right}, std::move(responder));
    return;
  }
  if (id.empty()) {
    // Whoever may change apps can make an agent pull any image anyway.
    const bool pulls = path == "synod/v1/pulls";
    if (const auto no = pulls ? request.pass.judge(access::Right::change,
                                                   access::place_of_app(named_in(request, "group")))
                              : request.pass.judge(right_at_agent(request), "/")) {
      responder.respond(http::text_response(403, no->text));
    } else {
      pass_to_agent(request, std::move(responder));
    }
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  with_picture([this, id, framework, right, request, to] {
    const core::View& view = *picture_->view;
    const core::TaskView* task = find_task(view, framework, id);
    const bool is_there = task != nullptr && task->agent.value == request.params.at("agent");
    const auto places = is_there ? places_beside(view, *task) : std::set<std::string>();
    const auto no = is_there ? judge_all(request.pass, right, places)
                             : std::optional(access::Refusal{true, ""});
    if (!no) {
      const std::string& executor = task->executor.empty() ? id.value : task->executor.value;
      rights::Doors::Needed needed;
      for (const std::string& place : places) {
        needed.emplace(place, right);
      }
      doors_.depends_only_on(request, needed);
      // Tells the user why, before the request is cut.
      const auto why_over = [this, request, needed]() -> std::optional<Bytes> {
        const auto lost = doors_.why_lost(request.pass.who(), needed);
        return lost ? std::optional(last_words(request, *lost)) : std::nullopt;
      };
      pass_to_agent(request, std::move(*to),
                    BesideTask{{right, task->framework.value, executor}, why_over});
    } else {
      to->respond(no->is_hidden ? http::text_response(404, "No task " + id.value + " is known")
                                : http::text_response(403, no->text));
    }
  });
}

}  // namespace synod::master
