#include "network/proxy/exchange.h"

#include <algorithm>
#include <utility>

#include "network/names/core/turns.h"
#include "platform/base/text/strings.h"

namespace synod::proxy {
namespace {

namespace calls = names::calls;

constexpr int repeats_max = 3;
constexpr int interims_max = 16;
constexpr std::string_view grpc_unavailable = "14";
// Bodies up to this size are held, checked, and kept for a repeat.
constexpr std::size_t short_body_max = 64 << 10;
static_assert(short_body_max <= buffered_max);
// Most responses are faster, and clients that only half-close still get those from any app.
constexpr int end_of_input_ticks = 2;

constexpr char no_response_text[] =
    "The app closed the connection before it responded. It may expect TLS or another protocol.";
constexpr char too_slow_text[] = "The app did not respond in time.";
constexpr char lost_text[] = "The node of the app's instance was lost before it responded.";
constexpr char bad_response_text[] =
    "The app's response is not valid HTTP, or its header exceeds 64 KiB.";
constexpr char balance_advice[] =
    " With the label discovery.balance=connection its virtual IP passes all bytes unchanged.";

bool authenticates_connection(const http::Headers& fields) {
  const std::string_view credentials = fields.get("Authorization");
  const std::string_view scheme = credentials.substr(0, credentials.find(' '));
  return text::equals_ignoring_case(scheme, "NTLM") ||
         text::equals_ignoring_case(scheme, "Negotiate");
}

std::string about_bad_response(const Client& client) {
  return std::string(bad_response_text) + (client.destination ? balance_advice : "");
}

std::uint64_t size_of_fields(const http::Headers& fields) {
  std::uint64_t size = 0;
  for (const auto& [name, value] : fields) {
    size += name.size() + value.size() + 4;
  }
  return size;
}

}  // namespace

Exchange::Exchange(Context& context, const Client& client, Downstream& downstream,
                   http::ProxiedRequest request)
    : context_(context),
      client_(client),
      downstream_(downstream),
      request_(std::move(request)),
      began_(context.lane().now()),
      active_at_(began_) {}

// --- the request

void Exchange::start() {
  if (std::exchange(is_started_, true) || is_over_) {
    return;
  }
  if (auto routed = route(); routed) {
    to_ = std::move(*routed);
  } else {
    return respond(std::move(routed).error());
  }
  const names::core::Row* row = context_.cluster().table.find(to_.app);
  is_http2_ = row != nullptr && to_.port < row->app.ports.size() &&
              speaks_http2(row->app.ports[to_.port]) && !request_.wants_websocket && !is_tunnel();
  is_bound_ =
      !is_http2_ && (client_.bound.contains(to_.app) || authenticates_connection(request_.headers));
  if (request_.expects_continue && !trailers_) {
    downstream_.send_interim({100, {}, {}});
    downstream_.flush();
  }
  is_held_ = !trailers_ && !client_.destination && !is_http2_ &&
             request_.framing.kind != http::Framing::Kind::chunked &&
             request_.framing.length <= short_body_max;
  if (!is_held_) {
    begin_attempt(began_);
  }
}

Result<Destination, http::Response> Exchange::route() {
  const routing::Entry* entry = nullptr;
  if (!client_.destination) {
    auto routed = context_.options().router->route(request_);
    if (!routed) {
      return std::move(routed).error();
    }
    entry = *routed;
  } else if (const auto* rules = context_.rules_for(client_); rules != nullptr && !is_tunnel()) {
    entry = rules->find(to_match(request_));
  } else {
    return *client_.destination;
  }
  if (entry == nullptr) {
    return http::text_response(404, "No rule of this app matches the request.\n");
  }
  if (entry->rule == nullptr) {
    return Destination{entry->app, entry->port};
  }
  rule_.emplace(context_, *entry).begin_request([this] { fail(504, too_slow_text); });
  return rule_->route(client_, &request_);
}

void Exchange::write(ByteView piece) {
  if (is_over_ || piece.empty()) {
    return;
  }
  touch();
  body_size_ += piece.size();
  const bool is_raw = is_tunnel() || status_ == 101;
  if (!is_raw && request_.framing.kind != http::Framing::Kind::chunked &&
      body_size_ > request_.framing.length) {
    return fail(400, "The body of the request is longer than declared.");
  }
  if (upstream_ != nullptr) {
    upstream_->write(piece);
    is_body_kept_ = is_body_kept_ && body_size_ <= short_body_max;
  }
  if (is_body_kept_) {
    body_.append(piece);
  }
}

void Exchange::end_body(const http::Headers& trailers) {
  if (is_over_) {
    return;
  }
  if (body_size_ < request_.framing.length) {
    return fail(400, "The body of the request is incomplete.");
  }
  trailers_ = http::proxied_trailers(trailers);
  if (upstream_ != nullptr) {
    sent_at_ = context_.lane().now();
    upstream_->end(*trailers_);
  } else if (std::exchange(is_held_, false)) {
    begin_attempt(context_.lane().now());
  }
}

bool Exchange::is_congested() const {
  return (upstream_ == nullptr ? body_.size() : upstream_->buffered()) > buffered_max;
}

void Exchange::on_request_taken() {
  touch();
  downstream_.resume_request();
}

void Exchange::end_input() {
  ticks_since_end_of_input_ = std::max(ticks_since_end_of_input_, 0);
  if (upstream_ != nullptr && (is_tunnel() || status_ == 101)) {
    upstream_->half_close();
  }
}

void Exchange::pass_on_end_of_input() {
  if (upstream_ == nullptr || !upstream_->half_close()) {
    conclude();
    downstream_.abort();
  }
}

// --- the instance

bool Exchange::is_safe() const {
  return request_.method == "GET" || request_.method == "HEAD" || request_.method == "OPTIONS";
}

std::string Exchange::connection_owner() const {
  if (client_.destination || is_bound_) {
    return client_.key;  // no app sees more sharing than without the proxy
  }
  return request_.has_body() ? std::string(request_.headers.get("X-Forwarded-For")) : "";
}

bool Exchange::may_keep_connection() const {
  if (is_tunnel() || request_.wants_websocket) {
    return false;
  }
  return client_.destination || !request_.has_body() ||
         (trailers_ && !is_safe() && !http::could_pass_as_request(body_));
}

const names::core::Instance* Exchange::choose_instance(Instant now) const {
  const Cluster& cluster = context_.cluster();
  const names::core::Row* row = cluster.table.find(to_.app);
  const auto bound = client_.bound.find(to_.app);
  if (row != nullptr && bound != client_.bound.end() && !excluded_.contains(bound->second)) {
    const auto it = row->instances.find(bound->second);
    if (it != row->instances.end() && it->second.state == names::core::State::healthy &&
        to_.port < it->second.ports.size()) {
      return &it->second;
    }
  }
  return cluster.balancer.next(row, to_.port, excluded_, now);
}

void Exchange::begin_attempt(Instant now) {
  if (rule_) {
    rule_->begin_attempt([this] {
      judge_instance(true);
      if (!retry_by_rule(0)) {
        fail(504, too_slow_text);
      }
    });
  }
  connect(now);
}

bool Exchange::retry_by_rule(int status) {
  if (!rule_ || status_ != 0 || !is_body_kept_ || body_size_ > short_body_max ||
      !rule_->retry(to_.app, status, [this] { begin_attempt(context_.lane().now()); })) {
    return false;
  }
  if (upstream_ == nullptr) {
    dialer_.reset();
  }
  judge_instance(status == 0 || status >= 500);
  report(status);
  release_upstream();
  if (has_other_instance(context_.lane().now())) {
    excluded_.insert(instance_);
  } else {
    excluded_.clear();
  }
  return true;
}

void Exchange::connect(Instant now) {
  const Cluster& cluster = context_.cluster();
  const names::core::Instance* next = choose_instance(now);
  if (next != nullptr && !is_tunnel() && repeats_ == 0) {
    const Pool::Wanted wanted{.is_http2 = is_http2_,
                              .owner = connection_owner(),
                              .takes_shared = !client_.destination && !is_bound_,
                              .needs_recent = !is_repeatable() && !is_bound_};
    if (Upstream* kept = context_.pool().acquire(next->id, to_.port, wanted, now)) {
      is_reused_ = true;
      return send(*kept, *next);
    }
  }
  is_reused_ = false;
  dialer_ = std::make_unique<Dialer>(
      cluster, to_, [this](Result<Dialed> dialed) { on_dialed(std::move(dialed)); }, next,
      excluded_);
}

void Exchange::on_dialed(Result<Dialed> dialed) {
  if (is_over_) {
    return;
  }
  if (dialed) {
    const names::core::Instance instance = dialed->instance;
    send(context_.pool().add(to_, std::move(*dialed), is_http2_), instance);
    downstream_.resume_request();
  } else if (dialed.error().code != ErrorCode::not_found) {
    fail(503, "No instance of the app " + to_.app + " accepts connections.");
  } else if (repeats_ != 0) {
    fail(502, no_response_text);
  } else {
    fail(503, "No instance of the app " + to_.app + " is ready.");
  }
}

void Exchange::send(Upstream& upstream, const names::core::Instance& instance) {
  upstream_ = &upstream;
  instance_ = instance.id;
  trial_ = instance.trial;
  if (const auto* row = context_.cluster().table.find(to_.app); row != nullptr && !is_tunnel()) {
    pending_ = context_.cluster().balancer.outliers().begin(*row, instance_);
    sent_at_ = is_reused_ && !request_.has_body() ? began_ : context_.lane().now();
  }
  if (is_bound_) {
    client_.bound[to_.app] = instance.id;
  }
  is_reported_ = false;  // each instance that gets it counts once
  silences_at_send_ = upstream.backend().silences;
  upstream.send({.request = is_tunnel() ? nullptr : &request_,
                 .body = body_,
                 .trailers = trailers_ ? &*trailers_ : nullptr,
                 .keeps_alive = !is_http2_ && may_keep_connection(),
                 .owner = connection_owner(),
                 .is_bound = is_bound_},
                *this);
  if (!is_http2_ && !is_reused_ && !(rule_ && rule_->has_retries())) {
    is_body_kept_ = false;
    Bytes().swap(body_);
  }
  if (is_tunnel()) {
    status_ = 101;
    report(status_);
    if (ticks_since_end_of_input_ >= 0) {
      upstream.half_close();
    }
  }
}

void Exchange::on_failed(UpstreamFailure failure) {
  const bool is_unprocessed = failure == UpstreamFailure::unprocessed && is_body_kept_;
  const bool is_unanswered = failure != UpstreamFailure::broken;
  const bool is_lost = failure == UpstreamFailure::lost;
  if (!is_unprocessed && !(is_reused_ && is_unanswered) && ticks_since_end_of_input_ < 0) {
    judge_instance(true);
  }
  if (is_lost && status_ != 0) {
    conclude();
    downstream_.reset();
  } else if (ticks_since_end_of_input_ >= end_of_input_ticks) {
    conclude();  // the app has given up a client that left
    downstream_.abort();
  } else if (!is_unprocessed && retry_by_rule(0)) {
    return;
  } else if (status_ == 0 && repeats_ < repeats_max &&
             (is_unprocessed || (is_unanswered && is_repeatable()))) {
    // A kept connection may end in the moment in which it is used: no fault of the instance.
    repeat(is_lost || (!is_reused_ && !is_unprocessed));
  } else if (is_lost) {
    fail(502, lost_text);
  } else {
    fail(502, is_unanswered ? no_response_text : about_bad_response(client_));
  }
}

void Exchange::repeat(bool avoids_instance) {
  release_upstream();
  ++repeats_;
  if (avoids_instance) {
    report(0);  // the client is spared, but this instance has failed
    excluded_.insert(instance_);
  }
  connect(context_.lane().now());
}

void Exchange::judge_instance(bool has_failed) {
  const auto pending = std::exchange(pending_, nullptr);
  const Cluster& cluster = context_.cluster();
  const names::core::Row* row = pending == nullptr ? nullptr : cluster.table.find(to_.app);
  if (row == nullptr) {
    return;
  }
  names::core::Outliers& outliers = cluster.balancer.outliers();
  const Instant now = cluster.lane.now();
  const bool is_bad =
      has_failed || (trailers_ && outliers.note_latency(*row, *pending, now - sent_at_));
  if ((is_bad || pending->failures > 0) && outliers.note_outcome(*row, instance_, is_bad, now) &&
      context_.options().on_outcome) {
    context_.options().on_outcome({to_.app, instance_, is_bad});
  }
}

void Exchange::release_upstream() {
  pending_.reset();
  if (upstream_ != nullptr) {
    std::exchange(upstream_, nullptr)->release();
  }
}

// --- the response

void Exchange::on_interim(const http::Response& head) {
  // The proxy has sent its own 100.
  if (head.status != 100 && !request_.is_old_version && ++interims_ <= interims_max) {
    downstream_.send_interim(head);
  }
}

void Exchange::on_head(const http::Response& head, bool is_last) {
  if (retry_by_rule(head.status)) {
    return;
  }
  if (rule_ && head.status == 101) {
    rule_->stop();
  }
  if (rule_ && rule_->changes_response()
          ? !downstream_.send_head(request_, rule_->changed_response(head), is_last)
          : !downstream_.send_head(request_, head, is_last)) {
    return fail(502, about_bad_response(client_));
  }
  status_ = head.status;
  bytes_out_ += size_of_fields(head.headers);
  is_body_kept_ = false;
  context_.cluster().balancer.restore(instance_);
  judge_instance(status_ >= 500 ||
                 (is_http2_ && head.headers.get("grpc-status") == grpc_unavailable));
  report(status_);
}

void Exchange::on_body(ByteView piece) {
  bytes_out_ += piece.size();
  downstream_.send_body(piece);
}

void Exchange::on_input_handled() {
  touch();
  if (!downstream_.flush()) {
    upstream_->pause();
  }
}

void Exchange::resume() {
  touch();
  if (upstream_ != nullptr) {
    upstream_->resume();
  }
}

void Exchange::on_end(const http::Headers& trailers) {
  const http::Headers kept = http::end_to_end(trailers);
  conclude();
  downstream_.finish(kept);
}

void Exchange::fail(int status, const std::string& why) {
  if (is_over_) {
    return;
  }
  if (status_ == 0 && !(is_tunnel() && client_.destination && is_started_)) {
    return respond(http::text_response(status, why + "\n"));
  }
  conclude();
  downstream_.abort();
}

void Exchange::respond(http::Response response) {
  const bool has_body = request_.method != "HEAD";
  status_ = response.status;
  response.headers.set("Content-Length", std::to_string(response.body.size()));
  bytes_out_ += size_of_fields(response.headers);
  downstream_.send_head(request_, response, !has_body);
  if (has_body) {
    on_body(response.body);
  }
  on_end({});
}

void Exchange::cancel() {
  if (!is_over_) {
    conclude();
  }
}

// --- time and counts

void Exchange::tick(Instant now) {
  if (is_over_) {
    return;
  }
  if (!is_reported_ && !is_reported_overdue_ && !to_.app.empty() && !is_tunnel() &&
      now - began_ >= calls::overdue_after && context_.options().reports != nullptr) {
    is_reported_overdue_ = true;
    context_.options().reports->add({pair(calls::Kind::overdue), trial_},
                                    {.count = 1, .failed = 1});
  }
  if (ticks_since_end_of_input_ >= 0 && !is_tunnel()) {
    ++ticks_since_end_of_input_;
    if (ticks_since_end_of_input_ == end_of_input_ticks) {
      return pass_on_end_of_input();
    }
  }
  if (upstream_ != nullptr && status_ == 0 && upstream_->backend().silences != silences_at_send_ &&
      is_repeatable() && repeats_ < repeats_max && has_other_instance(now)) {
    return repeat(true);
  }
  check_silence(now);
}

bool Exchange::has_other_instance(Instant now) const {
  const Cluster& cluster = context_.cluster();
  const names::core::Row* row = cluster.table.find(to_.app);
  if (row == nullptr) {
    return false;
  }
  const auto all = names::core::serving(*row);
  return std::any_of(all.begin(), all.end(), [&](const names::core::Instance* one) {
    return one->id != instance_ && !excluded_.contains(one->id) &&
           !cluster.balancer.is_ejected(one->id, now);
  });
}

void Exchange::check_silence(Instant now) {
  if (std::exchange(is_active_, false)) {
    active_at_ = now;
  }
  const Limits& limits = context_.limits();
  if (client_.destination || now - active_at_ <= limits.silence_max ||
      (rule_ && rule_->has_deadline() && trailers_)) {
    return;
  }
  const bool is_stream =
      status_ == 101 ||
      (is_http2_ && request_.headers.get("Content-Type").starts_with("application/grpc"));
  if (is_stream && now - active_at_ <= limits.stream_silence_max) {
    return;
  }
  if (trailers_ || is_congested()) {
    judge_instance(true);
    fail(504, too_slow_text);
  } else {
    fail(408, "The request was not received in time.");
  }
}

calls::Pair Exchange::pair(calls::Kind kind) const {
  if (!client_.destination) {
    return {calls::outside, to_.app, kind};
  }
  return {client_.caller == nullptr ? "" : *client_.caller, to_.app, kind};
}

// Once. `status` 0: there was none.
void Exchange::report(int status) {
  calls::Sink* reports = context_.options().reports;
  if (reports == nullptr || to_.app.empty() || std::exchange(is_reported_, true)) {
    return;
  }
  if (is_tunnel()) {
    reports->add({pair(calls::Kind::connections), trial_},
                 {.count = 1, .failed = status == 0 ? 1U : 0U});
  } else {
    reports->add(
        {.pair = pair(calls::Kind::requests), .trial = trial_, .is_late = is_reported_overdue_},
        calls::Numbers::of_request(status, context_.lane().now() - began_));
  }
}

void Exchange::conclude() {
  is_over_ = true;
  if (rule_) {
    rule_->stop();
  }
  // A hung instance shows only by clients that give up.
  if (pending_ != nullptr && trailers_ &&
      context_.lane().now() - sent_at_ >= names::core::slow_at_least) {
    judge_instance(false);
  }
  release_upstream();
  report(status_);
  if (!client_.destination) {
    context_.options().router->on_finished(
        {.request = request_,
         .client = client_.origin.address,
         .protocol = downstream_.protocol(),
         .app = to_.app,
         .instance = instance_,
         .status = status_,
         .took = context_.lane().now() - began_,
         .bytes_in = request_.target.size() + size_of_fields(request_.headers) + body_size_,
         .bytes_out = bytes_out_});
  }
}

}  // namespace synod::proxy
