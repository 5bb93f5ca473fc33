// Operators at /api/v1: who only reads is answered of a picture, who changes something by the core.

#include "orchestration/master/api/api_server.h"
#include "orchestration/master/protocol/operator_calls.h"
#include "orchestration/master/views/fence.h"
#include "orchestration/master/views/operator_answers.h"
#include "orchestration/master/views/operator_operations.h"
#include "orchestration/master/views/visible.h"
#include "orchestration/mesos/v1.h"
#include "orchestration/mesos/v1/master.pb.h"
#include "platform/base/text/strings.h"
#include "platform/json/writer.h"

namespace synod::master {

namespace {

// What also has a path of its own needs the same right as that.
std::optional<std::string> why_not_read(const access::Pass& pass,
                                        const mesos::v1::master::Call& call) {
  using Call = mesos::v1::master::Call;
  if (call.type() == Call::GET_FLAGS && !pass.may_everywhere(access::Right::read)) {
    return "GET_FLAGS needs read permission on /";
  }
  const bool is_of_all = call.type() == Call::GET_METRICS ||
                         call.type() == Call::GET_MAINTENANCE_SCHEDULE ||
                         call.type() == Call::GET_MAINTENANCE_STATUS;
  if (const auto no = is_of_all ? pass.judge(access::Right::see, "/") : std::nullopt) {
    return no->text;
  }
  return call.type() == Call::GET_METRICS ? why_metrics_fenced(pass) : std::nullopt;
}

}  // namespace

// While rights are open the address must do, as it does at paths that only operators may use.
std::optional<std::string> ApiServer::why_no_operator(const http::Request& request) const {
  const auto no = request.pass.judge(access::Right::own, "/");
  if (no) {
    // Those who may see "/" are told already who can help; a team must know it for its quota.
    std::string owners;
    if (no->is_hidden && doors_.are_on() && !request.pass.who().name.empty()) {
      for (const std::string& owner :
           doors_.book()->who_may(access::Right::own, "/", lane_.wall().millis)) {
        owners += (owners.empty() ? "; ask " : " or ") + owner;
      }
    }
    return no->text + owners;
  }
  return doors_.are_on() || doors_.is_operator(request)
             ? std::nullopt
             : std::optional<std::string>(
                   "Operator calls are accepted only from this master's own machine, or with a "
                   "client certificate");
}

void ApiServer::obey_call(const mesos::v1::master::Call& call, const http::Request& request,
                          http::Responder responder) {
  if (call.type() != mesos::v1::master::Call::SUBSCRIBE && !reads(call)) {
    if (const auto why = why_no_operator(request)) {
      responder.respond(http::text_response(403, *why));
      return;
    }
    auto event = operator_event_of(call);
    auto* quotas = event ? std::get_if<core::UpdateQuotas>(&*event) : nullptr;
    if (quotas != nullptr && request.query.contains("only")) {
      for (const std::string_view name : text::fields(request.query.at("only"), ",")) {
        quotas->only.emplace(name);
      }
    }
    obey_if_clear(std::move(event), request.pass, std::move(responder));
    return;
  }
  const auto encoding = mesos::acceptable_encoding(request.headers.get("Accept"));
  if (!encoding) {
    responder.respond(http::text_response(406, std::string("Expecting 'Accept' to allow ") +
                                                   mesos::json_type + " or " +
                                                   mesos::protobuf_type));
    return;
  }
  if (const auto why = why_not_read(request.pass, call)) {
    responder.respond(http::text_response(403, *why));
    return;
  }
  if (const auto why = why_fenced(request.pass, call)) {
    responder.respond(http::text_response(403, *why));
    return;
  }
  if (call.type() == mesos::v1::master::Call::LIST_FILES) {
    // Like a master of Mesos without --log_dir, this one serves no files.
    responder.respond(http::text_response(404, "Failed to find path " + call.list_files().path()));
    return;
  }
  if (call.type() == mesos::v1::master::Call::SUBSCRIBE) {
    operator_streams_.add(request.pass, *encoding, std::move(responder));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));  // callbacks are copyable
  with_exact_picture([this, call, encoding = *encoding, pass = request.pass, to] {
    const auto make = [call, encoding, pass, whole = moment(), options = readers_options_,
                       now = lane_.wall(), logs_debug = lane_.log().enabled(LogLevel::debug),
                       api = statistics()] {
      if (call.type() == mesos::v1::master::Call::GET_OPERATIONS) {
        return mesos::encode(encoding, operations_seen(pass, *whole.picture->view));
      }
      const Moment moment = as_seen(pass, whole);
      const Facts facts{*moment.picture, moment.self, *options, now, {}, logs_debug, api};
      return mesos::encode(encoding, answer_to(call, facts));
    };
    render(make, [encoding, to](std::string text) {
      http::Response response = http::json_response(200, std::move(text));
      response.headers.set("Content-Type", mesos::media_type(encoding));
      to->respond(std::move(response));
    });
  });
}

// The older paths: reading is for everybody who may look, the rest for operators.
void ApiServer::handle_quota(const http::Request& request, http::Responder responder) {
  mesos::v1::master::Call read;
  read.set_type(mesos::v1::master::Call::GET_QUOTA);
  handle_policy(request, std::move(responder), read, "POST", quota_event_of);
}

void ApiServer::handle_weights(const http::Request& request, http::Responder responder) {
  mesos::v1::master::Call read;
  read.set_type(mesos::v1::master::Call::GET_WEIGHTS);
  handle_policy(request, std::move(responder), read, "PUT", weights_event_of);
}

void ApiServer::handle_maintenance(const http::Request& request, http::Responder responder) {
  const bool is_status = request.path == "/maintenance/status";
  if (!is_status && request.path != "/maintenance/schedule") {
    responder.respond(http::text_response(404, "No such path: " + request.path));
  } else if (request.method == "GET") {
    mesos::v1::master::Call read;
    read.set_type(is_status ? mesos::v1::master::Call::GET_MAINTENANCE_STATUS
                            : mesos::v1::master::Call::GET_MAINTENANCE_SCHEDULE);
    if (const auto closed = why_fenced(request.pass, read)) {
      responder.respond(http::text_response(403, *closed));
      return;
    }
    auto to = std::make_shared<http::Responder>(std::move(responder));
    with_picture([this, is_status, read, to] {
      const auto answer = answer_to(read, {*picture_, identity_, options_, lane_.wall()});
      to->respond(http::json_response(
          200, is_status ? mesos::to_json(answer.get_maintenance_status().status())
                         : mesos::to_json(answer.get_maintenance_schedule().schedule())));
    });
  } else if (const auto why = why_no_operator(request)) {
    responder.respond(http::text_response(403, *why));
  } else if (request.method == "POST" && !is_status) {
    obey_if_clear(schedule_event_of(request.body), request.pass, std::move(responder));
  } else {
    http::Response response = http::text_response(405, "Expecting another method");
    response.headers.set("Allow", is_status ? "GET" : "GET, POST");
    responder.respond(std::move(response));
  }
}

void ApiServer::handle_machines(const http::Request& request, http::Responder responder) {
  const bool is_down = request.path == "/machine/down";
  if (!is_down && request.path != "/machine/up") {
    responder.respond(http::text_response(404, "No such path: " + request.path));
  } else if (request.method != "POST") {
    responder.respond(http::text_response(405, "Expecting POST"));
  } else {
    obey_if_clear(machines_event_of(request.body, is_down), request.pass, std::move(responder));
  }
}

void ApiServer::handle_policy(const http::Request& request, http::Responder responder,
                              const mesos::v1::master::Call& read, const char* method,
                              Result<core::EventBody> (*event_of)(const std::string&)) {
  if (request.method == "GET") {
    if (const auto closed = why_fenced(request.pass, read)) {
      responder.respond(http::text_response(403, *closed));
      return;
    }
    auto to = std::make_shared<http::Responder>(std::move(responder));
    with_picture([this, read, to, pass = request.pass] {
      const Moment moment = as_seen(pass, this->moment());
      const auto answer = answer_to(read, {*moment.picture, moment.self, options_, lane_.wall()});
      json::Writer list;
      list.begin_array();
      for (const auto& weight : answer.get_weights().weight_infos()) {
        mesos::append_json(list, weight);
      }
      list.end_array();
      to->respond(http::json_response(
          200, answer.has_get_quota() ? mesos::to_json(answer.get_quota().status()) : list.take()));
    });
    return;
  }
  const std::string role =
      request.path.substr(std::min(request.path.rfind('/') + 1, request.path.size()));
  const bool ends = request.method == "DELETE" && request.path.starts_with("/quota/");
  if (const auto why = why_no_operator(request)) {
    responder.respond(http::text_response(403, *why));
  } else if (ends) {
    obey_if_clear(removal_of_quota(role), request.pass, std::move(responder));
  } else if (request.method == method) {
    obey_if_clear(event_of(request.body), request.pass, std::move(responder));
  } else {
    http::Response response = http::text_response(405, "Expecting another method");
    response.headers.set("Allow", std::string("GET, ") + method);
    responder.respond(std::move(response));
  }
}

}  // namespace synod::master
