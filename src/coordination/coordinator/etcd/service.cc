#include "coordination/coordinator/etcd/service.h"

#include <fmt/format.h>

#include <deque>

#include "coordination/coordinator/config/workloads.h"
#include "coordination/coordinator/etcd/calls.h"
#include "coordination/coordinator/etcd/credentials.h"
#include "coordination/coordinator/etcd/pages.h"
#include "coordination/coordinator/etcd/task_limits.h"
#include "coordination/coordinator/messages/output_limit.h"
#include "coordination/coordinator/messages/task_peer.h"
#include "coordination/coordinator/quotas/certificate_grants.h"
#include "coordination/etcdwire/gateway.h"
#include "platform/access/namespace_state.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"
#include "platform/grpc/grpc.h"
#include "platform/http/http2.h"
#include "platform/ports/period.h"

namespace synod::coordinator::etcd {
namespace {

constexpr Duration service_tick = Duration::millis(100);
constexpr Duration chores_interval = Duration::seconds(1);
constexpr Duration service_drain_max = Duration::seconds(1);
constexpr Duration drain_poll = Duration::millis(5);
constexpr Duration token_extension_min = Duration::millis(250);  // spares a message for each call
constexpr std::size_t grpc_overhead_bytes = 512 << 10;  // etcd's, above the largest request
constexpr std::int64_t history_samples = 60;
constexpr Duration history_count_interval = Duration::seconds(300);

bool is_grpc(const http::Request& request) {
  return request.headers.get("content-type").starts_with("application/grpc");
}

http::ServerOptions server_options_of(const EtcdKeys& keys, bool admits_tasks) {
  http::ServerOptions options;
  options.body_size_bytes_max = 2 * (keys.request_bytes_max + grpc_overhead_bytes);
  // Watches send only while their client keeps up, but a revision is one message of any size.
  options.stream_unread_bytes_max = 512 << 20;
  options.http2_streams_max = 16384;  // Go's client queues calls behind open watches
  options.http2_queues_bodies = true;
  options.names = {http::any_authority};  // Go's clients up to 3.5.0 send a URL, or a list of them
  options.asks_users = admits_tasks || keys.local_users != access::for_everyone;
  options.in_pieces = [](const http::Request& head) {
    const etcdwire::Method* method = etcdwire::find_grpc_method(head.path);
    return method != nullptr && method->streams_requests() && is_grpc(head);
  };
  return options;
}

}  // namespace

class Service::Parts {
 public:
  Parts(const ServicePorts& ports, EtcdKeys options, const ClientAuth& auth, bool audits)
      : context_({ports.lane, ports.shared, ports.engine, ports.inbox, ports.place}, ports.slow,
                 std::move(options), auth, audits),
        does_chores_(ports.is_first),
        admits_tasks_(admits_workloads(auth)),
        rights_(auth.rights),
        slow_calls_(std::make_shared<SlowCalls>(ports.lane, ports.slow_request)),
        server_(ports.lane, ports.network, server_options_of(context_.options, admits_tasks_),
                [this](http::Request request, http::Responder responder) {
                  route(std::move(request), std::move(responder));
                }),
        pages_server_(ports.lane, ports.network, {},
                      [this](const http::Request& request, http::Responder responder) {
                        serve_page(context_, request, std::move(responder));
                      }) {
    context_.resident_bytes = ports.resident_bytes;
    tick();
  }

  void accept(std::unique_ptr<ports::Stream> stream, const EtcdListener& listener) {
    (listener.serves_calls ? server_ : pages_server_).adopt(std::move(stream), listener.is_local());
  }

  void when_caught_up(std::function<void()> callback) { on_caught_up_ = std::move(callback); }

  void wake() {
    context_.edge.pump();
    if (on_caught_up_ && context_.edge.has_caught_up()) {
      publish_member(context_);
      std::exchange(on_caught_up_, nullptr)();
    }
    context_.watches.run();
    relieve_pressure();
  }

  void drain(std::function<void()> drained) {
    is_draining_ = true;
    server_.drain();
    for (const auto& [id, open] : context_.open) {
      open->call().fail(keyspace::Failure::stopped);
    }
    await_drained(lane().now() + service_drain_max, std::move(drained));
  }

 private:
  // A request on its way to being served.
  struct Arrival {
    CallPtr call;
    http::Request request;
    http::RequestBody body;
    bool is_json = false;
  };

  ports::Lane& lane() const { return context_.edge.lane(); }

  void route(http::Request request, http::Responder responder) {
    const bool is_json = !is_grpc(request);
    const etcdwire::Method* method = is_json ? etcdwire::find_gateway_method(request.path)
                                             : etcdwire::find_grpc_method(request.path);
    const std::string_view task = task_of(request.peer);
    const bool has_all = namespace_of(task) == access::all_namespaces;
    const bool compacts = method != nullptr && method->id == etcdwire::MethodId::compact;
    if (!task.empty() && !task_may_call(method, request.path) && !(has_all && compacts)) {
      return responder.respond(
          error_response(etcdwire::error_of(keyspace::Failure::permission_denied), is_json));
    }
    if (is_json && method == nullptr) {
      return serve_page(context_, request, std::move(responder));
    }
    if (method == nullptr || method->id == etcdwire::MethodId::refused) {
      const std::string why = method == nullptr ? "unknown method " + request.path
                                                : fmt::format("{} is not supported: {}",
                                                              method->name(), method->refusal);
      return responder.respond(error_response({12, why}, is_json));
    }
    if (text::equals_ignoring_case(request.headers.get("upgrade"), "websocket")) {
      return responder.respond(
          error_response({12, "WebSocket is not supported: POST the request"}, is_json));
    }
    if (request.method != "POST") {
      return responder.respond(http::error_response(405, "etcd's calls use POST"));
    }
    if (task.empty() && access::outsider(context_.options.local_users, request.user).has_value()) {
      return responder.respond(error_response(
          {7, "this port is not open to your Unix user (synod.etcd.localUsers)"}, is_json));
    }
    const http::RequestBody body = responder.body();
    auto call = std::make_shared<Call>(*method, is_json, std::move(responder), context_.counts,
                                       context_.output);
    call->task_prefix = task.empty() || has_all ? Bytes() : Bytes(namespace_of(task)) + "/";
    call->certificate = request.peer.certificate_subject;
    call->is_anonymous = admits_tasks_ && is_anonymous(request);
    call->measure(slow_calls_, request.peer.address);
    call->requires_leader =
        request.headers.get(is_json ? "grpc-metadata-hasleader" : "hasleader") == "true";
    admit({std::move(call), std::move(request), body, is_json}, false);
  }

  // What this replica cannot decide because it may be behind, it decides after a barrier.
  void admit(Arrival arrival, bool is_current) {
    Call& call = *arrival.call;
    const etcdwire::MethodId method = call.method().id;
    if (is_draining_ || (call.requires_leader && context_.edge.lost_leader())) {
      return call.fail(is_draining_ ? keyspace::Failure::stopped : keyspace::Failure::no_leader);
    }
    refresh_budgets();
    // The port's clients may keep their keys under the name of a namespace that is not private.
    if (!call.task_prefix.empty() && has_unprotected_keys() &&
        !context_.budgets.quotas().has_private_keys(call.task_namespace())) {
      return call.fail({7,
                        "tasks need etcd's authentication where synod.etcd.port is set, or a "
                        "private namespace"});
    }
    const keyspace::Failure unknown = check_caller(arrival, is_current);
    const bool needs_no_quorum = method == etcdwire::MethodId::status ||
                                 method == etcdwire::MethodId::health ||
                                 method == etcdwire::MethodId::snapshot;
    if (unknown == keyspace::Failure::none && (context_.edge.has_caught_up() || needs_no_quorum)) {
      return call.method().streams_requests() ? open_stream(arrival) : serve_unary(arrival);
    }
    if (is_current) {
      return call.fail(unknown);
    }
    context_.edge.barrier(call.task_namespace(),
                          [this, arrival = std::move(arrival)](keyspace::Failure failure) mutable {
                            failure != keyspace::Failure::none ? arrival.call->fail(failure)
                                                               : admit(std::move(arrival), true);
                          });
  }

  void refresh_budgets() {
    context_.edge.read_shared(
        [this](const Shared& shared) { context_.budgets.refresh(shared.state.tree()); });
  }

  // Neither a task, nor a node, nor a Unix user whom the operator trusts.
  bool is_anonymous(const http::Request& request) const {
    return task_of(request.peer).empty() && !request.peer.has_node_certificate &&
           !(request.user &&
             (request.user->is_owner || context_.options.local_users != access::for_everyone));
  }

  bool has_grant(const Call& call, const std::string& place) const {
    return !call.certificate.empty() && context_.edge.read_shared([&](const Shared& shared) {
      return certificate_has_grant(shared.state.tree(), rights_, call.certificate, place,
                                   lane().wall());
    });
  }

  bool has_unprotected_keys() const {
    return context_.options.port.has_value() &&
           !context_.edge.read([](const keyspace::Store& s) { return s.users().enabled(); });
  }

  // Before anything of the call reaches the log or opens a stream. Apply checks again.
  keyspace::Failure check_caller(const Arrival& arrival, bool is_current) const {
    using enum etcdwire::MethodId;
    const etcdwire::MethodId method = arrival.call->method().id;
    if (method == authenticate || method == auth_status || method == member_list ||
        method == health) {
      return keyspace::Failure::none;
    }
    if (!identify(arrival.request, is_current, arrival.call->caller)) {
      return keyspace::Failure::invalid_token;
    }
    return context_.edge.read([&arrival](const keyspace::Store& store) {
      return store.users().check_known(arrival.call->caller);
    });
  }

  // False: its token is not valid here. Without authentication tokens are ignored, as in etcd.
  bool identify(const http::Request& request, bool is_current, keyspace::Caller& caller) const {
    std::string_view token = request.headers.get("token");
    token = token.empty() ? request.headers.get("authorization") : token;
    token.remove_prefix(token.starts_with("Bearer ") ? token.find(' ') + 1 : 0);
    if (token.empty()) {
      caller.user =
          task_of(request.peer).empty() ? common_name_of(request.peer.certificate_subject) : "";
      return true;
    }
    const Bytes key =
        context_.edge.read([](const keyspace::Store& store) { return store.users().token_key(); });
    const std::optional<Token> read = read_token(key, token);
    const bool is_valid = read.has_value() && !lacks_password(read->caller.user) && extend(*read);
    caller = is_valid ? read->caller : keyspace::Caller();
    return is_valid || (key.empty() && is_current);
  }

  // No token is issued to such a user. After a restore only passwords keep the tokens' key secret.
  bool lacks_password(const std::string& user) const {
    return context_.edge.read([&user](const keyspace::Store& store) {
      const auto found = store.users().users().find(user);
      return found != store.users().users().end() && found->second.password_hash.empty();
    });
  }

  // False: it has expired.
  bool extend(const Token& token) const {
    const WallTime extended = context_.edge.read_shared(
        [&token](const Shared& shared) { return shared.token_uses.valid_until(token.signature); });
    const std::int64_t expires_ms = std::max(token.expires.millis, extended.millis);
    if (expires_ms <= lane().wall().millis) {
      return false;
    }
    if (const WallTime next = context_.token_expiry();
        next.millis - expires_ms >= token_extension_min.millis()) {
      context_.edge.tell_engine(TokenUsed{token.signature, next});
    }
    return true;
  }

  // nullopt: the call has failed.
  std::optional<etcdwire::Message> parse(Call& call, ByteView bytes) {
    const bool fits = bytes.size() <= context_.options.request_bytes_max;
    const auto message = fits ? etcdwire::Message::parse(bytes) : std::nullopt;
    if (!message.has_value()) {
      call.fail(fits ? keyspace::Failure::malformed : keyspace::Failure::too_large);
    } else if (!call.task_prefix.empty() && !context_.edge.read([&](const keyspace::Store& store) {
                 return task_may_request(call.task_prefix, call.method().id, *message, store);
               })) {
      call.fail(keyspace::Failure::permission_denied);
      return std::nullopt;
    } else if (call.is_anonymous && has_unprotected_keys()) {
      refresh_budgets();  // a stream may be old
      const auto places = context_.edge.read([&](const keyspace::Store& store) {
        return private_places_of(context_.budgets.quotas(), call.method().id, *message, store);
      });
      if (!std::ranges::all_of(places, std::bind_front(&Parts::has_grant, this, std::cref(call)))) {
        call.fail({7,
                   "this would reach the keys of a private namespace: it needs a client "
                   "certificate whose name has a grant, or root on the coordinator's machine"});
        return std::nullopt;
      }
    }
    return message;
  }

  static void fail_framing(Call& call, http::GrpcStatus trouble) {
    if (trouble == http::GrpcStatus::unimplemented) {
      return call.fail({12, "compressed messages are not supported"});
    }
    call.fail(trouble == http::GrpcStatus::ok ? keyspace::Failure::malformed
                                              : keyspace::Failure::too_large);
  }

  // Of a body that is whole. Empty: the call has failed.
  std::vector<Bytes> messages_of(const Arrival& arrival) const {
    if (arrival.is_json) {
      auto messages = etcdwire::from_json(arrival.call->method().request, arrival.request.body);
      if (!messages) {
        arrival.call->fail({3, messages.error().message});
      }
      return std::move(messages).value_or({});
    }
    http::GrpcReader reader(context_.options.request_bytes_max);
    reader.feed(arrival.request.body);
    std::vector<Bytes> messages;
    if (std::optional<Bytes> message = reader.next()) {
      messages.push_back(std::move(*message));
    } else {
      fail_framing(*arrival.call, reader.trouble());
    }
    return messages;
  }

  void serve_unary(const Arrival& arrival) {
    using etcdwire::MethodId;
    const CallPtr& call = arrival.call;
    const std::vector<Bytes> messages = messages_of(arrival);
    if (messages.size() != 1) {
      return call->fail(keyspace::Failure::malformed);
    }
    const std::optional<etcdwire::Message> request = parse(*call, messages.front());
    if (!request.has_value()) {
      return;
    }
    // MethodId is ordered by service.
    const MethodId method = call->method().id;
    call->describe(*request, messages.front().size());
    if (method == MethodId::snapshot) {
      return serve_snapshot(context_, call);
    }
    if (method == MethodId::member_list && !call->task_prefix.empty()) {
      return call->answer(members_for_task(context_.edge.header(0)));
    }
    const auto serve = method <= MethodId::compact        ? serve_kv
                       : method <= MethodId::lease_leases ? serve_lease
                       : method <= MethodId::health       ? serve_maintenance
                       : method < MethodId::lock          ? serve_auth
                                                          : serve_election;
    serve(context_, call, *request);
  }

  void open_stream(Arrival& arrival) {
    const std::vector<Bytes> whole = arrival.is_json ? messages_of(arrival) : std::vector<Bytes>();
    if (arrival.is_json && whole.empty()) {
      return;
    }
    const bool watches = arrival.call->method().id == etcdwire::MethodId::watch;
    OpenCall& open = context_.keep(watches ? open_watch_stream(context_, arrival.call)
                                           : open_keep_alive_stream(context_, arrival.call));
    if (arrival.is_json) {
      for (const Bytes& message : whole) {
        receive(open, message);
      }
      return open.received_all();
    }
    const auto reader = std::make_shared<http::GrpcReader>(context_.options.request_bytes_max);
    arrival.body.read(
        scope_.wrap([this, id = open.id, reader, body = arrival.body](ByteView piece) {
          if (OpenCall* same = context_.find(id)) {
            reader->feed(piece);
            while (const std::optional<Bytes> message = reader->next()) {
              receive(*same, *message);
            }
            if (reader->trouble() != http::GrpcStatus::ok) {
              fail_framing(same->call(), reader->trouble());
            } else if (!same->call().keeps_up()) {  // each request has a response
              paused_.emplace(id, body).first->second.pause();
            }
          }
        }),
        scope_.wrap([this, id = open.id] {
          if (OpenCall* same = context_.find(id)) {
            same->received_all();
          }
        }));
  }

  void receive(OpenCall& open, ByteView bytes) {
    if (const auto message = open.call().is_open() ? parse(open.call(), bytes) : std::nullopt) {
      open.receive(*message);
    }
  }

  // --- time

  void tick() {
    lane().after(ports::until_next(lane(), service_tick), scope_.wrap([this] { tick(); }));
    const Instant now = lane().now();
    context_.output->tick(context_.edge.read_shared([](const Shared& shared) {
      return output_bytes_of_lane(shared.view.state_limit_bytes, shared.inboxes.size());
    }));
    wake();
    context_.edge.tick();
    resume_streams();
    share_counts();
    for (const auto& [id, open] : context_.open) {
      if (open->call().requires_leader && context_.edge.lost_leader()) {
        open->call().fail(keyspace::Failure::no_leader);
      }
      open->tick(now);
    }
    const bool serving = context_.edge.read_shared([](const Shared& s) { return s.view.serving; });
    if (serving && now >= chores_at_) {
      chores_at_ = now + chores_interval;
      if (!context_.edge.has_caught_up()) {
        context_.edge.barrier([](keyspace::Failure) {});
      }
      if (does_chores_) {
        publish_member(context_);
        finish_joining(context_);
        compact_old_history(now);
        compact_surplus_history(now);
      }
    }
  }

  void share_counts() {
    EtcdCallCounts& counts = *context_.counts;
    counts.writes_failed = context_.edge.writes_failed();
    const EdgeIndex edge = context_.edge.index();
    const bool is_known = context_.edge.read_shared([&](const Shared& shared) {
      const auto found = shared.etcd_metrics.edges.find(edge);
      return found == shared.etcd_metrics.edges.end() ? counts.started.empty()
                                                      : found->second == counts;
    });
    if (!is_known) {
      context_.edge.tell_engine(CallsCounted{edge, counts});
    }
  }

  void resume_streams() {
    for (auto it = paused_.begin(); it != paused_.end();) {
      const OpenCall* open = context_.find(it->first);
      if (open != nullptr && !open->call().keeps_up()) {
        ++it;
      } else {
        it->second.resume();
        it = paused_.erase(it);
      }
    }
  }

  // Most clients never compact, and history is in memory.
  void compact_old_history(Instant now) {
    const Duration kept =
        Duration::seconds(static_cast<std::int64_t>(context_.options.history_seconds));
    if (kept == Duration()) {
      return;
    }
    if (samples_.empty() || now - samples_.back().first >= kept / history_samples) {
      samples_.emplace_back(now, context_.edge.header().revision);
    }
    keyspace::Revision old = 0;
    for (; !samples_.empty() && now - samples_.front().first >= kept; samples_.pop_front()) {
      old = samples_.front().second;
    }
    compact(old);
  }

  // As seldom as etcd does it: watchers count on that time to catch up.
  void compact_surplus_history(Instant now) {
    const auto kept = static_cast<keyspace::Revision>(context_.options.history_revisions);
    if (kept != 0 && now - counted_history_at_ >= history_count_interval) {
      counted_history_at_ = now;
      compact(context_.edge.header().revision - kept);
    }
  }

  // Tasks may neither compact nor end the alarm. Elsewhere both are the operator's, as in etcd.
  void relieve_pressure() {
    if (!admits_tasks_ || is_relieving_ || !context_.edge.has_caught_up()) {
      return;
    }
    const auto relief = context_.edge.read([this](const keyspace::Store& store) {
      return relief_for(store, context_.options.quota_bytes.value_or(0));
    });
    if (relief.has_value() && (context_.options.history_seconds != 0 ||
                               !std::holds_alternative<keyspace::Compact>(relief->request))) {
      is_relieving_ = true;
      context_.edge.write(*relief, [this](const keyspace::Outcome&) { is_relieving_ = false; });
    }
  }

  void compact(keyspace::Revision old) {
    if (old > 1 && context_.edge.read([old](const keyspace::Store& store) {
          return old > store.history().compacted();
        })) {
      context_.edge.write({{.user = {}, .is_server = true}, 0, keyspace::Compact{old}},
                          [](const keyspace::Outcome&) {});
    }
  }

  void await_drained(Instant deadline, std::function<void()> drained) {
    if (server_.connections() == 0 || lane().now() >= deadline) {
      return drained();
    }
    lane().after(drain_poll, scope_.wrap([this, deadline, drained = std::move(drained)]() mutable {
      await_drained(deadline, std::move(drained));
    }));
  }

  Context context_;
  const bool does_chores_;
  const bool admits_tasks_;
  const std::string rights_;
  const std::shared_ptr<SlowCalls> slow_calls_;
  bool is_relieving_ = false;
  Instant chores_at_;
  Instant counted_history_at_ = lane().now();
  std::function<void()> on_caught_up_;
  std::deque<std::pair<Instant, keyspace::Revision>> samples_;
  std::map<std::uint64_t, http::RequestBody> paused_;  // by the id of their OpenCall
  bool is_draining_ = false;
  http::Server server_;        // goes before the calls, which then say nothing to their clients
  http::Server pages_server_;  // for synod.etcd.metricsUrls
  ports::Scope scope_;
};

Service::Service(const ServicePorts& ports, EtcdKeys options, const ClientAuth& auth, bool audits)
    : parts_(std::make_unique<Parts>(ports, std::move(options), auth, audits)) {}

Service::~Service() = default;

void Service::accept(std::unique_ptr<ports::Stream> stream, const EtcdListener& listener) {
  parts_->accept(std::move(stream), listener);
}

void Service::when_caught_up(std::function<void()> callback) {
  parts_->when_caught_up(std::move(callback));
}

void Service::wake() { parts_->wake(); }

void Service::drain(std::function<void()> drained) { parts_->drain(std::move(drained)); }

}  // namespace synod::coordinator::etcd
