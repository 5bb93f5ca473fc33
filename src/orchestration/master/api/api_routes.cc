// What is asked of a master: calls of frameworks, agents and operators.

#include "orchestration/master/api/agent_credentials.h"
#include "orchestration/master/api/api_server.h"
#include "orchestration/master/api/audit_actions.h"
#include "orchestration/master/api/lowest_release.h"
#include "orchestration/master/model/framework_access.h"
#include "orchestration/master/protocol/agent_calls.h"
#include "orchestration/master/protocol/operator_calls.h"
#include "orchestration/master/protocol/outgoing.h"
#include "orchestration/master/protocol/scheduler_calls.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/internal.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "orchestration/mesos/v1/scheduler.pb.h"
#include "orchestration/resources/text.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::master {

namespace {

using mesos::v1::scheduler::Call;

bool post_only(const http::Request& request, http::Responder& responder) {
  if (request.method == "POST") {
    return true;
  }
  http::Response response = http::text_response(
      405, "Expecting one of { 'POST' }, but received '" + request.method + "'");
  response.headers.set("Allow", "POST");
  responder.respond(std::move(response));
  return false;
}

// Rows 5 and 6: reads the body into `message`; false if it was answered.
bool read_body(const http::Request& request, http::Responder& responder,
               google::protobuf::Message& message, mesos::Encoding& encoding) {
  const std::string* type = request.headers.find("Content-Type");
  if (type == nullptr) {
    responder.respond(http::text_response(400, "Expecting 'Content-Type' to be present"));
    return false;
  }
  const auto known = mesos::encoding_of(*type);
  if (!known) {
    responder.respond(http::text_response(415, std::string("Expecting 'Content-Type' of ") +
                                                   mesos::json_type + " or " +
                                                   mesos::protobuf_type));
    return false;
  }
  encoding = *known;
  const auto read = mesos::decode(encoding, request.body, message);
  if (!read) {
    responder.respond(
        http::text_response(400, "Failed to parse body into a Call: " + read.error().message));
    return false;
  }
  return true;
}

constexpr char stream_header[] = "Mesos-Stream-Id";

// As sentences name who has shown it; "": nobody, or nobody was asked.
std::string caller_of(const access::Pass& pass) {
  return pass.who() == access::Who() ? "" : to_string(pass.who());
}

// Frameworks are told apart by it: nobody takes another one's name.
std::optional<std::string> wrong_principal(const access::Pass& pass, const Call& call) {
  const std::string& name = pass.who().name;
  const auto& info = call.subscribe().framework_info();
  const bool is_administrator = !pass.is_to_all() && pass.may_everywhere(access::Right::own);
  const bool is_free = name.empty() || is_administrator;
  return is_free || info.principal().empty() || info.principal() == name
             ? std::nullopt
             : std::optional("The principal must be " + name + ", who subscribes, not " +
                             info.principal());
}

Call with_principal(Call call, const std::string& name) {
  auto& info = *call.mutable_subscribe()->mutable_framework_info();
  if (info.principal().empty() && !name.empty()) {
    info.set_principal(name);
  }
  return call;
}

std::set<std::string> roles_in(const core::FrameworkInfo& info) {
  const std::vector<std::string> roles = info.roles();
  return {roles.begin(), roles.end()};
}

std::optional<std::string> why_not_be(const access::Pass& pass, const core::FrameworkInfo& info) {
  const auto why = why_not_use_roles(pass, roles_in(info));
  return why ? why : why_fenced(pass, info);
}

}  // namespace

void ApiServer::redirect_to_leader(const http::Request&, http::Responder responder) {
  responder.respond(leader_status_.leader
                        ? http::redirect_response("//" + address_of(*leader_status_.leader))
                        : http::text_response(503, "No leader elected"));
}

std::string ApiServer::why_no_leader() const {
  return "No leader elected" +
         (leader_status_.trouble.empty() ? "" : ": " + leader_status_.trouble);
}

bool ApiServer::turn_away(const http::Request& request, http::Responder& responder) const {
  if (leader_status_.role == LeaderStatus::Role::following) {
    // A master that was started again may be named by the node of its former life.
    const bool another =
        leader_status_.leader && address_of(*leader_status_.leader) != address_of(identity_);
    responder.respond(another ? http::redirect_response("//" + address_of(*leader_status_.leader) +
                                                        request.target)
                              : http::text_response(503, why_no_leader()));
    return true;
  }
  if (leader_status_.role == LeaderStatus::Role::recovering) {
    responder.respond(http::text_response(503, "Master has not finished recovery"));
    return true;
  }
  return false;
}

std::optional<http::Response> ApiServer::refuse_call(const http::Request& request,
                                                     Subscriber* subscriber,
                                                     const FrameworkCall& call) {
  if (subscriber != nullptr) {
    const bool is_its_own = subscriber->caller == caller_of(request.pass);
    if (!subscriber->caller.empty() && !is_its_own &&
        !request.pass.may_everywhere(access::Right::own)) {
      return http::text_response(400, "The stream was opened by a different caller");
    }
    if (const auto why = why_not_use_roles(request.pass, subscriber->roles)) {
      return http::text_response(403, *why);
    }
    if (is_its_own && !request.pass.is_to_all()) {
      subscriber->pass = request.pass;  // a token that was replaced may end
    }
  }
  const auto* change = call.event ? std::get_if<core::ChangeFramework>(&*call.event) : nullptr;
  const auto why = change == nullptr ? std::nullopt : why_not_be(request.pass, change->info);
  return why ? std::optional(http::text_response(403, *why)) : std::nullopt;
}

void ApiServer::handle_scheduler(const http::Request& request, http::Responder responder) {
  if (!post_only(request, responder)) {
    return;
  }
  Call call;
  mesos::Encoding encoding = mesos::Encoding::json;
  if (!read_body(request, responder, call, encoding)) {
    return;
  }
  if (auto error = call_error(call)) {
    responder.respond(http::text_response(400, "Failed to validate scheduler::Call: " + *error));
    return;
  }
  if (call.type() == Call::SUBSCRIBE) {
    subscribe_framework(call, request, std::move(responder));
    return;
  }
  if (!is_known(call)) {
    responder.respond(http::text_response(501, "Not implemented: " + Call::Type_Name(call.type())));
    return;
  }
  FrameworkCall message;
  message.framework.value = call.framework_id().value();
  const std::string* stream_id = request.headers.find(stream_header);
  Subscriber* subscriber = stream_id == nullptr ? nullptr : subscribers_.find(*stream_id);
  message.stream = subscriber == nullptr ? core::Stream() : subscriber->stream;
  const std::string user = subscriber == nullptr ? "" : subscriber->user;
  if (request.pass.is_to_all() && !request.pass.who().name.empty()) {
    message.principal = request.pass.who().name;
  }
  message.event = event_of(call);
  statistics_.resource_requests += call.type() == Call::REQUEST ? 1 : 0;
  const auto* change =
      message.event ? std::get_if<core::ChangeFramework>(&*message.event) : nullptr;
  if (change != nullptr || (call.type() == Call::TEARDOWN && subscriber != nullptr)) {
    http::Action action = framework_action(Call::Type_Name(call.type()),
                                           change != nullptr ? change->info : subscriber->info);
    action.subject.insert(0, message.framework.value + " ");
    audit_.watch(request, std::move(action), responder);
  }
  if (auto refused = refuse_call(request, subscriber, message)) {
    responder.respond(*std::move(refused));
    return;
  }
  if (auto* accept = message.event ? std::get_if<core::Accept>(&*message.event) : nullptr) {
    fence_accept(request.pass, call, user, accept);
    guard_reservations(request.pass, accept);
  }
  message.exchange = remember(std::move(responder));
  if (message.exchange != Exchange()) {
    const auto folders =
        message.event ? folders_without_user(*message.event, subscriber) : std::set<std::string>();
    tell_with_users(std::move(message), folders);
  }
}

void ApiServer::subscribe_framework(const Call& call, const http::Request& request,
                                    http::Responder responder) {
  const auto encoding = mesos::acceptable_encoding(request.headers.get("Accept"));
  if (!encoding) {
    responder.respond(http::text_response(406, std::string("Expecting 'Accept' to allow ") +
                                                   mesos::json_type + " or " +
                                                   mesos::protobuf_type));
    return;
  }
  if (request.headers.has(stream_header)) {
    responder.respond(http::text_response(
        400, std::string("Subscribe calls should not include the '") + stream_header + "' header"));
    return;
  }
  if (const auto wrong = wrong_principal(request.pass, call)) {
    responder.respond(http::text_response(400, *wrong));
    return;
  }
  const std::string id = to_string(lane_.entropy().uuid());
  http::Response head;
  head.headers.set("Content-Type", mesos::media_type(*encoding));
  head.headers.set(stream_header, id);
  Subscriber& subscriber =
      subscribers_.add(id, *encoding, false, responder.stream(std::move(head)));
  subscriber.caller = caller_of(request.pass);
  subscriber.user = call.subscribe().framework_info().user();
  core::Subscribe event =
      subscription_of(with_principal(call, request.pass.who().name), subscriber.stream);
  subscriber.info = event.info;
  subscriber.roles = roles_in(event.info);
  subscriber.pass = request.pass;
  if (request.pass.is_to_all()) {
    subscriber.head = request;
    subscriber.head.body = Bytes();
  }
  subscriber.audit = audit_.report_of(request, framework_action("SUBSCRIBE", event.info));
  if (const auto why = why_not_be(request.pass, event.info)) {
    const core::Stream stream = subscriber.stream;
    receive(Say{{core::ToFramework{stream, {}, core::FrameworkError{*why}},
                 core::CloseStream{stream, ""}}});
    return;
  }
  if (!tell(Opened{std::move(event), request.pass})) {
    subscribers_.close(subscriber.stream);
  }
}

void ApiServer::handle_agent(const http::Request& request, http::Responder responder) {
  if (!post_only(request, responder)) {
    return;
  }
  if (!options_.join_token.empty() &&
      request.headers.get("Authorization") != "Bearer " + options_.join_token) {
    responder.respond(http::text_response(401, "The join token is missing or wrong"));
    return;
  }
  mesos::internal::AgentCall call;
  const auto read = mesos::decode_protobuf(request.body, call);
  if (!read) {
    responder.respond(http::text_response(400, read.error().message));
    return;
  }
  if (call.type() == mesos::internal::AgentCall::SUBSCRIBE) {
    if (!call.has_subscribe()) {
      responder.respond(http::text_response(400, "Expecting 'subscribe' to be present"));
      return;
    }
    if (options_.guests.agents && request.pass.who().name.empty() &&
        request.peer.certificate_subject.empty()) {
      responder.respond(http::who_are_you("mesos-master-agent"));
      return;
    }
    if (!request.pass.passes(access::Action::register_agents, "")) {
      responder.respond(http::text_response(403, "--acls of this master do not allow this agent"));
      return;
    }
    subscribe_agent(call, request, std::move(responder));
    return;
  }
  const auto stream = subscribers_.stream_of_agent(
      call.stream_id(), call.type() != mesos::internal::AgentCall::ABANDONED);
  if (!stream) {
    responder.respond(http::text_response(409, "The stream is not open, subscribe again"));
    return;
  }
  auto event = agent_event_of(call, *stream);
  if (!event) {
    responder.respond(http::text_response(400, event.error().message));
    return;
  }
  reports_.heard(*stream, call);
  AgentCall message;
  message.stream = *stream;
  message.leadership = leadership_of(call.epoch());
  message.event = *std::move(event);
  message.exchange = remember(std::move(responder));
  const Exchange exchange = message.exchange;
  if (exchange != Exchange() && !tell(std::move(message))) {
    on(Answer{exchange, 503, "The master is overloaded"});
  }
}

void ApiServer::subscribe_agent(const mesos::internal::AgentCall& call,
                                const http::Request& request, http::Responder responder) {
  using Refused = mesos::internal::MasterEvent::Refused;
  const auto seen = leadership_of(call.subscribe().highest_seen());
  if (seen && seen->lineage == leader_status_.leadership.lineage &&
      seen->epoch > leader_status_.leadership.epoch) {
    lane_.log().warning("master", "an agent has seen epoch {}, this master's is {}",
                        seen->epoch.value(), leader_status_.leadership.epoch.value());
    responder.respond(http::text_response(503, "A later master has been elected"));
    return;
  }
  const std::string id = to_string(lane_.entropy().uuid());
  http::Response head;
  head.headers.set("Content-Type", mesos::protobuf_type);
  Subscriber& subscriber =
      subscribers_.add(id, mesos::Encoding::protobuf, true,
                       responder.stream(std::move(head), http::StreamHead::with_first_record));
  subscriber.audit = audit_.report_of(request, {.call = "SUBSCRIBE"});
  auto refuse = [this, &subscriber](int reason, const std::string& why) {
    lane_.log().warning("master", "rejected an agent: {}", why);
    subscribers_.write(subscriber, agent_refusal(leader_status_.leadership, reason, why));
    subscribers_.close(subscriber.stream);
  };
  const std::string release = release_of(call.versions());
  if (release.empty()) {
    refuse(Refused::VERSION, "the agent at " + request.peer.address.host + " is older than " +
                                 previous_release +
                                 ", the oldest release that this master works with; upgrade it");
    return;
  }
  if (call.versions().oldest() > mesos::internal_protocol ||
      call.versions().protocol() < mesos::internal_protocol_oldest) {
    refuse(Refused::VERSION, "no common version of the protocol between master and agent");
    return;
  }
  auto event = agent_subscription_of(call, subscriber.stream, request.peer.address.host);
  if (!event) {
    refuse(Refused::INVALID, event.error().message);
    return;
  }
  event->info.user_credential = http::user_credential_of(request);
  event->info.release = release;
  event->needs_node_credential = needs_node_credential(options_, doors_.book().get());
  if (seen && seen->lineage != leader_status_.leadership.lineage) {
    // It may refuse our orders, and then hangs up: nobody is offered it before it has spoken.
    event->accepts_tasks = false;
    event->why_not =
        "it belongs to a different cluster state, and rejects this one unless it is started with "
        "--accept_new_lineage";
  }
  reports_.subscribed(subscriber.stream, call, request.peer.address);
  if (!tell(Opened{*std::move(event)})) {
    subscribers_.close(subscriber.stream);
  }
}

void ApiServer::handle_teardown(const http::Request& request, http::Responder responder) {
  if (!post_only(request, responder)) {
    return;
  }
  const auto form = http::parse_query(request.body);
  const auto framework = form.find("frameworkId");
  if (framework == form.end() || framework->second.empty()) {
    responder.respond(http::text_response(400, "Missing 'frameworkId' in the form"));
    return;
  }
  obey_operator(core::OperatorTeardown{{framework->second}}, request.pass, std::move(responder));
}

void ApiServer::handle_resources(const http::Request& request, http::Responder responder) {
  if (post_only(request, responder)) {
    obey_if_clear(form_event_of(request.path, request.body), request.pass, std::move(responder));
  }
}

// The JSON that was sent, or nothing, and the caller knows why. No page of another site can send
// it: a browser posts no JSON elsewhere without asking first.
std::optional<json::Value> ApiServer::order_in(const http::Request& request,
                                               http::Responder& responder) {
  if (!post_only(request, responder)) {
    return std::nullopt;
  }
  if (!request.headers.get("Content-Type").starts_with(mesos::json_type)) {
    responder.respond(
        http::text_response(415, std::string("Expecting 'Content-Type' of ") + mesos::json_type));
    return std::nullopt;
  }
  auto body = json::parse(request.body);
  if (!body) {
    responder.respond(http::text_response(400, "Failed to parse body: " + body.error().message));
    return std::nullopt;
  }
  return *std::move(body);
}

void ApiServer::obey_operator(core::EventBody event, const access::Pass& pass,
                              http::Responder responder) {
  if (pass.is_fenced()) {
    auto to = std::make_shared<http::Responder>(std::move(responder));
    with_picture([this, event = std::move(event), pass, to] {
      if (const auto why = why_fenced(pass, event, *picture_->view)) {
        to->respond(http::text_response(403, *why));
      } else {
        obey_operator(event, access::Pass::to_all(), std::move(*to));
      }
    });
    return;
  }
  const Exchange exchange = remember(std::move(responder));
  if (exchange != Exchange()) {
    orders_.insert(exchange);
  }
  if (exchange != Exchange() && !tell(OperatorCall{exchange, std::move(event)})) {
    on(Answer{exchange, 503, "The master is overloaded"});
  }
}

// Ends a task of any framework.
void ApiServer::handle_kill(const http::Request& request, http::Responder responder) {
  const auto body = order_in(request, responder);
  if (!body) {
    return;
  }
  core::OperatorKill kill;
  kill.framework.value = (*body)["framework_id"].as_string();
  kill.task.value = (*body)["task_id"].as_string();
  if (kill.framework.empty() || kill.task.empty()) {
    responder.respond(http::text_response(400, "Expecting 'framework_id' and 'task_id'"));
    return;
  }
  const bool is_rehearsed =
      doors_.book() != nullptr && doors_.book()->state == access::State::rehearse;
  if (request.pass.may_everywhere(access::Right::change) && !is_rehearsed) {
    obey_operator(std::move(kill), request.pass, std::move(responder));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  with_picture([this, kill, to, is_rehearsed, pass = request.pass] {
    const core::View& view = *picture_->view;
    const core::TaskView* task = find_task(view, kill.framework, kill.task);
    const auto no = task != nullptr ? pass.judge(access::Right::change, Places(view).of(*task))
                    : is_rehearsed  ? std::nullopt
                                    : std::optional(access::Refusal{true, ""});
    if (!no) {
      obey_operator(kill, pass, std::move(*to));
    } else {  // as the core says it of one that is not there
      to->respond(no->is_hidden ? http::text_response(404, "No such task: " + kill.task.value)
                                : http::text_response(403, no->text));
    }
  });
}

void ApiServer::handle_operator(const http::Request& request, http::Responder responder) {
  mesos::v1::master::Call call;
  mesos::Encoding encoding = mesos::Encoding::json;
  if (post_only(request, responder) && read_body(request, responder, call, encoding)) {
    obey_call(call, request, std::move(responder));
  }
}

void ApiServer::obey_if_clear(Result<core::EventBody> event, const access::Pass& pass,
                              http::Responder responder) {
  if (!event) {
    const int status = event.error().code == ErrorCode::unsupported ? 501 : 400;
    responder.respond(http::text_response(status, event.error().message));
    return;
  }
  obey_operator(*std::move(event), pass, std::move(responder));
}

void ApiServer::handle_explain(const http::Request& request, http::Responder responder) {
  Explain message;
  for (const auto& [name, text] : request.query) {
    // How much room there is anybody may know who sees anything; how others fare, who sees them.
    const bool is_of_others = name == "framework" || name == "role";
    const auto no = is_of_others
                        ? request.pass.judge(access::Right::see,
                                             name == "role" ? access::place_of_role(text) : "/")
                        : std::nullopt;
    if (no) {
      responder.respond(http::text_response(403, no->text));
      return;
    }
    if (name == "framework") {
      message.framework.value = text;
    } else if (name == "role") {
      message.role = text;
    } else {
      auto amount = resources::parse_milli(text);
      if (!amount) {
        responder.respond(http::error_response(400, name + ": " + amount.error().message));
        return;
      }
      if (name == "ports") {
        message.shape.ports = static_cast<std::uint64_t>(*amount / 1000);
      } else {
        message.shape.scalars.add(name, *amount);
      }
    }
  }
  message.exchange = remember(std::move(responder));
  const Exchange exchange = message.exchange;
  if (exchange != Exchange() && !tell(std::move(message))) {
    on(Answer{exchange, 503, "The master is overloaded"});
  }
}

}  // namespace synod::master
