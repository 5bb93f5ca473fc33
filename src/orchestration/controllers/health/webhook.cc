#include "orchestration/controllers/health/webhook.h"

#include <algorithm>

#include "coordination/election/election.h"
#include "orchestration/controllers/nodes/node_routes.h"
#include "orchestration/master/views/health.h"
#include "orchestration/rights/keeper.h"

namespace synod::health {
namespace {

constexpr std::size_t waiting_max = 100;
constexpr std::int64_t default_delay_s = 30;

std::string why_invalid(const json::Value& body) {
  for (const auto& [name, value] : body.members()) {
    if (name != "url" && name != "delay_s") {
      return "unknown field \"" + name + "\"";
    }
    if (name == "delay_s" && (value.as_int(-1) < 0 || value.as_int() > 86'400)) {
      return "delay_s must be from 0 to 86400";
    }
  }
  const std::string url(body["url"].as_string());
  const auto parsed = http::parse_url(url);
  const bool is_valid = parsed && url.starts_with("http") && url.size() <= 2000 &&
                        url.find('@') >= url.find('/', url.find("//") + 2) &&
                        std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; });
  return is_valid ? "" : "the webhook needs an http or https URL without a user name";
}

}  // namespace

Webhook::Webhook(const master::ExtensionHost& host, ports::Network& network,
                 const master::Options& options)
    : host_(host),
      receiver_(host.lane, network),
      store_(host.lane, host.session,
             {options.zk.path + rights::records_path, election::private_acl_for(options.zk)}),
      runner_({host.lane, store_, host.is_leading}, alerts_node, *this) {
  runner_.lead(store_, {alerts_node});
  // The URL may hold a secret.
  for (const char* method : {"GET", "PUT", "DELETE"}) {
    host.router.add(method, "/synod/v1/alerts", {access::Right::own, access::Where::root},
                    host.relayed_to_leader(std::bind_front(&Webhook::serve, this)));
  }
}

void Webhook::serve(const http::Request& request, http::Responder to) {
  std::optional<Record> wanted;
  if (request.method == "PUT") {
    const json::Value body = json::parse(request.body).value_or({});
    if (const std::string why = why_invalid(body); !why.empty()) {
      return to.respond(http::error_response(400, why));
    }
    wanted = Record{std::string(body["url"].as_string()), body["delay_s"].as_int(default_delay_s)};
  } else if (request.method == "DELETE") {
    wanted = Record();
  }
  if (waiting_.size() >= waiting_max) {
    return to.respond(http::error_response(503, "too many requests are waiting"));
  }
  waiting_.push_back({wanted, nodes::reply_to(std::move(to))});
  runner_.wake(alerts_node);
}

void Webhook::observe(const std::string& /*subject*/, ports::Scope& scope,
                      const std::function<void(Status)>& done) {
  const auto take = scope.wrap([this, done](const master::Moment& moment) {
    observed_ = {master::conditions_of(moment), moment.apps->is_known, host_.lane.now(),
                 host_.lane.wall()};
    std::erase_if(observed_->conditions,
                  [](const auto& one) { return one.code == "WebhookFailing"; });
    done({});
  });
  observed_.reset();
  store_.get(
      alerts_node,
      scope.wrap([this, take, done](const Result<operations::VersionedStore::Record>& stored) {
        if (!stored) {
          return done(stored.error());
        }
        const json::Value record = json::parse(stored->data).value_or({});
        if (stored->version && record["format"].as_int() != 1) {
          return done(Error{ErrorCode::unsupported, "the webhook's record has an unknown format"});
        }
        if (record_.url != record["url"].as_string()) {
          receiver_.reset();
          accepted_.reset();
          debouncer_ = {};
        }
        record_ = Record::from(record);
        version_ = stored->version;
        std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(taken_));
        record_.url.empty() ? done({}) : host_.assess(take);
      }));
}

operations::Decision Webhook::decide(const std::string& /*subject*/,
                                     const operations::Progress& /*progress*/) {
  // Not after the write: coordinators that reject it are worth a notification.
  notify();
  Record next = record_;
  next.told = accepted_.value_or(record_.told);
  for (const Request& one : taken_) {
    if (one.wanted) {
      next = {one.wanted->url, one.wanted->delay_s,
              one.wanted->url == next.url ? next.told : conditions::Alerts()};
    }
  }
  operations::Decision decision;
  if (const std::string text = json::to_string(next.json());
      text != json::to_string(record_.json())) {
    decision.store = {alerts_node, text, version_};
  }
  if (!next.url.empty()) {
    decision.again = Duration::seconds(2);
  }
  decision.stored = [this, next] {
    for (const Request& one : std::exchange(taken_, {})) {
      one.reply(http::json_response(
          200,
          json::to_string(next.json().set("failure", next.url == record_.url ? failure() : ""))));
    }
  };
  return decision;
}

void Webhook::notify() {
  if (!observed_) {
    return;
  }
  const conditions::Alerts told = accepted_.value_or(record_.told);
  const conditions::Alerts next =
      debouncer_.next(told, *observed_, Duration::seconds(record_.delay_s));
  // After a failure even an empty list is sent: only that shows whether the receiver is back.
  if ((next != told || !failure().empty()) && receiver_.is_ready()) {
    receiver_.post(record_.url,
                   conditions::notification(told, next, host_.lane.wall(), debouncer_.left_out()),
                   [this, next] {
                     accepted_ = next;
                     runner_.wake(alerts_node);
                   });
  }
}

void Webhook::on_failure(const std::string& /*subject*/, const Error& error) {
  for (auto* list : {&taken_, &waiting_}) {
    for (const Request& one : std::exchange(*list, {})) {
      one.reply(http::error_response(503, error.message));
    }
  }
}

}  // namespace synod::health
