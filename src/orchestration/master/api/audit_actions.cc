#include "orchestration/master/api/audit_actions.h"

#include "orchestration/master/views/operator_answers.h"
#include "orchestration/mesos/encoding.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/agent.pb.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "platform/access/at_task.h"

namespace synod::master {

namespace {

bool decodes_as(const http::Request& request, google::protobuf::Message& call) {
  const auto encoding = mesos::encoding_of(std::string(request.headers.get("Content-Type")));
  return encoding && mesos::decode(*encoding, request.body, call);
}

std::string subject_of(const mesos::v1::master::Call& call) {
  using OperatorCall = mesos::v1::master::Call;
  std::string roles;
  switch (call.type()) {
    case OperatorCall::TEARDOWN: return call.teardown().framework_id().value();
    case OperatorCall::DRAIN_AGENT: return call.drain_agent().agent_id().value();
    case OperatorCall::DEACTIVATE_AGENT: return call.deactivate_agent().agent_id().value();
    case OperatorCall::REACTIVATE_AGENT: return call.reactivate_agent().agent_id().value();
    case OperatorCall::MARK_AGENT_GONE: return call.mark_agent_gone().agent_id().value();
    case OperatorCall::RESERVE_RESOURCES: return call.reserve_resources().agent_id().value();
    case OperatorCall::UNRESERVE_RESOURCES: return call.unreserve_resources().agent_id().value();
    case OperatorCall::CREATE_VOLUMES: return call.create_volumes().agent_id().value();
    case OperatorCall::DESTROY_VOLUMES: return call.destroy_volumes().agent_id().value();
    case OperatorCall::GROW_VOLUME: return call.grow_volume().agent_id().value();
    case OperatorCall::SHRINK_VOLUME: return call.shrink_volume().agent_id().value();
    case OperatorCall::UPDATE_QUOTA:
      for (const auto& quota : call.update_quota().quota_configs()) {
        roles += (roles.empty() ? "" : ",") + quota.role();
      }
      return roles;
    case OperatorCall::UPDATE_WEIGHTS:
      for (const auto& weight : call.update_weights().weight_infos()) {
        roles += (roles.empty() ? "" : ",") + weight.role();
      }
      return roles;
    default: return "";
  }
}

// Which of `port-forward`, `debug` and `cp` it is. A user's own command may hold secrets.
std::string tool_of(const mesos::v1::agent::Call& call) {
  const auto& command = call.launch_nested_container_session().command();
  const std::string first = command.arguments_size() > 1 ? command.arguments(1).substr(0, 200) : "";
  return command.value() == "synod:connect" ? " port-forward " + first
         : command.value() == "synod:debug" ? " debug " + first
         : command.value() == "synod:tar"   ? " cp"
                                            : "";
}

}  // namespace

http::Action operator_action(const http::Request& request) {
  http::Action action = http::by_method(request);
  if (mesos::v1::master::Call call; action.changes && decodes_as(request, call)) {
    action.changes = !reads(call) && call.type() != mesos::v1::master::Call::SUBSCRIBE;
    action.call = mesos::v1::master::Call::Type_Name(call.type());
    action.subject = subject_of(call);
  }
  return action;
}

http::Action relayed_action(const http::Request& request) {
  http::Action action = http::by_method(request);
  const std::string& path = request.params.at("rest");
  // The scheduler records an upload once, and then sends each node hundreds of its chunks.
  action.changes = action.changes && !(path == "synod/v1/content" && request.pass.who().owns_all);
  // An executor's call is no operator's, whatever it decodes as.
  const bool is_call = path.contains("api/v1") && !path.ends_with("/executor");
  if (mesos::v1::agent::Call call; action.changes && is_call && decodes_as(request, call)) {
    const std::string& type = mesos::v1::agent::Call::Type_Name(call.type());
    const auto task = request.query.find("task");
    action.changes = !access::is_read_call(type);
    action.subject = task == request.query.end() ? "" : task->second;
    if (request.headers.get("Content-Type").starts_with(mesos::json_type)) {
      action.call = type;
    } else {  // programs know the lines of `synod exec` by a "did" that ends with the path
      action.subject = type + (action.subject.empty() ? "" : " " + action.subject);
    }
    action.subject += tool_of(call);
  }
  return action;
}

http::Action form_action(const http::Request& request) {
  http::Action action = http::by_method(request);
  auto form = http::parse_query(request.body);
  action.subject = form.contains("frameworkId") ? form["frameworkId"] : form["slaveId"];
  return action;
}

http::Action framework_action(std::string call, const core::FrameworkInfo& info) {
  http::Action action;
  action.call = std::move(call);
  const std::vector<std::string> roles = info.roles();
  action.subject = "roles=";
  for (const std::string& role : roles) {
    action.subject += (&role == &roles.front() ? "" : ",") + role;
  }
  action.subject += " name=" + info.name;
  action.place = roles.size() == 1 ? access::place_of_role(roles.front()) : "/";
  return action;
}

}  // namespace synod::master
