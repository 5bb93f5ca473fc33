#include "orchestration/agent/operator_api.h"

#include "orchestration/agent/io/session.h"
#include "orchestration/agent/io/session_input.h"
#include "orchestration/agent/operator_parts.h"
#include "orchestration/containerizer/session.h"
#include "orchestration/mesos/internal.h"
#include "platform/http/members.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;

constexpr char recordio_type[] = "application/recordio";

// Of a call that does more than read.
access::Right right_of(v1::agent::Call::Type type) {
  using Call = v1::agent::Call;
  switch (type) {
    case Call::WAIT_NESTED_CONTAINER:
    case Call::WAIT_CONTAINER:
    case Call::KILL_NESTED_CONTAINER:
    case Call::KILL_CONTAINER:
    case Call::REMOVE_NESTED_CONTAINER:
    case Call::REMOVE_CONTAINER: return access::Right::change;
    case Call::LAUNCH_NESTED_CONTAINER:
    case Call::LAUNCH_CONTAINER:
    case Call::LAUNCH_NESTED_CONTAINER_SESSION:
    case Call::ATTACH_CONTAINER_OUTPUT: return access::Right::enter;
    default: return access::Right::own;
  }
}

// Of a whole answer or, for who wants a stream, of its records.
std::optional<mesos::Encoding> wanted_encoding(const http::Request& request) {
  const std::string accept(request.headers.get("Accept"));
  return mesos::acceptable_encoding(!accept.contains(recordio_type)
                                        ? accept
                                        : std::string(request.headers.get("Message-Accept")));
}

}  // namespace

OperatorApi::OperatorApi(Node& node, const access::Rules& rules,
                         std::function<json::Value()> metrics)
    : node_(node), rules_(rules), metrics_(std::move(metrics)) {}

OperatorApi::~OperatorApi() = default;

bool OperatorApi::comes_in_pieces(const http::Request& head) {
  return head.headers.get("Content-Type").starts_with(recordio_type);
}

http::Action OperatorApi::describe(const http::Request& request) {
  http::Action action = http::by_method(request);
  const auto encoding = mesos::encoding_of(std::string(request.headers.get("Content-Type")));
  if (Call call; action.changes && encoding && mesos::decode(*encoding, request.body, call)) {
    action.call = Call::Type_Name(call.type());
    action.changes = !access::is_read_call(action.call);
  }
  return action;
}

void OperatorApi::start() {
  if (const std::string& id = node_.core_->agent_id(); !id.empty()) {
    end_by_variable(
        {node_.ports_.lane, node_.ports_.files_lane, node_.ports_.disk, node_.ports_.processes},
        containerizer::session_agent_variable, id, [] {});
  }
}

bool OperatorApi::is_from_master(const http::Request& request) const {
  const std::string& stream = node_.link_->stream_id();
  return !stream.empty() && request.headers.get(mesos::master_stream_header) == stream;
}

std::optional<std::string> OperatorApi::judge(const http::Request& request,
                                              access::Right right) const {
  if (is_from_master(request)) {
    return std::nullopt;
  }
  const auto why = node_.refuse_outsider(request, right);
  return why ? why : access::judge(rules_, http::caller_of(request), right);
}

void OperatorApi::handle(http::Request request, http::Responder responder) {
  Caller caller{std::move(responder)};
  if (request.method != "POST") {
    http::Response response = http::text_response(
        405, "Expecting one of { 'POST' }, but received '" + request.method + "'");
    response.headers.set("Allow", "POST");
    return caller.responder.respond(std::move(response));
  }
  if (!node_.core_->recovered()) {
    return caller.say(503, "Agent has not finished recovery");
  }
  const std::string* type = request.headers.find("Content-Type");
  if (type == nullptr) {
    return caller.say(400, "Expecting 'Content-Type' to be present");
  }
  if (request.in_pieces) {
    return attach_input(request, std::move(caller.responder));
  }
  const auto encoding = mesos::encoding_of(*type);
  if (!encoding) {
    return caller.say(415, std::string("Expecting 'Content-Type' of ") + mesos::json_type + " or " +
                               mesos::protobuf_type);
  }
  const auto wanted = wanted_encoding(request);
  if (!wanted) {
    return caller.say(406, std::string("Expecting 'Accept' (of a stream 'Message-Accept') to "
                                       "allow ") +
                               mesos::json_type + " or " + mesos::protobuf_type);
  }
  caller.encoding = *wanted;
  Call call;
  if (const Status read = mesos::decode(*encoding, request.body, call); !read) {
    return caller.say(400, "Failed to parse body into Call: " + read.error().message);
  }
  if (call.type() == Call::UNKNOWN) {
    return caller.say(400, "Expecting 'type' to be present, and one of this version");
  }
  dispatch(call, request, std::move(caller));
}

void OperatorApi::dispatch(const Call& call, const http::Request& request, Caller caller) {
  const auto held = held_to(request);
  if (const auto beyond = held ? why_beyond(*held, call) : std::nullopt) {
    return caller.say(beyond->first, beyond->second);
  }
  caller.is_held_to_task = held.has_value();
  const Fence fence = node_.fence(request.pass);
  if (const auto closed = fence.why_not(call)) {
    return caller.say(403, Call::Type_Name(call.type()) + " is denied: " + *closed);
  }
  if (call.type() == Call::GET_METRICS &&
      !request.pass.passes(access::Action::get_endpoints, "/metrics/snapshot")) {
    return caller.say(403, "GET_METRICS is denied: --acls, get_endpoints of /metrics/snapshot");
  }
  if (Response response; read(fence, call, response)) {
    return caller.answer(response);
  }
  if (call.type() == Call::GET_OPERATIONS) {
    return caller.say(501, "GET_OPERATIONS is answered by the leading master, which keeps them");
  }
  if (call.type() == Call::LIST_FILES) {
    return list_files(fence, call, std::move(caller));
  }
  if (call.type() == Call::READ_FILE) {
    return read_file(fence, call, std::move(caller));
  }
  const auto why_not = judge(request, right_of(call.type()));
  if (why_not) {
    return caller.say(403, Call::Type_Name(call.type()) + " is denied: " + *why_not +
                               "; or through the leading master, from its machine");
  }
  switch (call.type()) {
    case Call::LAUNCH_NESTED_CONTAINER_SESSION: return launch_session(call, std::move(caller));
    case Call::LAUNCH_NESTED_CONTAINER:
    case Call::LAUNCH_CONTAINER: return launch_beside(call, std::move(caller));
    case Call::PRUNE_IMAGES: return prune_images(call, std::move(caller));
    case Call::ATTACH_CONTAINER_OUTPUT: return attach_output(call, std::move(caller));
    case Call::WAIT_NESTED_CONTAINER:
      return wait(call.wait_nested_container().container_id(), true, std::move(caller));
    case Call::WAIT_CONTAINER:
      return wait(call.wait_container().container_id(), false, std::move(caller));
    case Call::KILL_NESTED_CONTAINER: {
      const auto& kills = call.kill_nested_container();
      return kill(kills.container_id(), kills.has_signal() ? kills.signal() : ports::signal_kill,
                  std::move(caller));
    }
    case Call::KILL_CONTAINER: {
      const auto& kills = call.kill_container();
      return kill(kills.container_id(), kills.has_signal() ? kills.signal() : ports::signal_kill,
                  std::move(caller));
    }
    case Call::REMOVE_NESTED_CONTAINER:
      return remove(call.remove_nested_container().container_id(), std::move(caller));
    case Call::REMOVE_CONTAINER:
      return remove(call.remove_container().container_id(), std::move(caller));
    default:
      return caller.say(501, "Not implemented by this version: " + Call::Type_Name(call.type()));
  }
}

}  // namespace synod::agent
