#include "orchestration/services/call_counts.h"

#include "network/names/api.h"
#include "network/names/calls/listing.h"
#include "network/names/calls/report_json.h"
#include "platform/http/long_answer.h"

namespace synod::services {
namespace {

namespace calls = names::calls;

// Machines have waited before they told it.
constexpr calls::Pace onward{Duration::millis(500), Duration::millis(100)};
// The answers of both versions come to the core together, from many machines.
constexpr Duration answers_gather_for = Duration::millis(100);

std::string_view top_of(std::string_view app) { return app.substr(0, app.find('/')); }

bool is_of_team(const calls::Key& key) {
  return key.is_proven && top_of(key.pair.from) == top_of(key.pair.to);
}

}  // namespace

CallCounts::CallCounts(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                       const core::Core& core, const names::Directory& directory, Sources sources)
    : lane_(lane),
      core_(core),
      directory_(directory),
      sources_(std::move(sources)),
      reporter_(
          lane, network, tls,
          [this]() -> std::optional<ports::HostPort> {
            const auto leader = ports::parse_host_port(sources_.leader(), 0);
            return leader && traffic_ == nullptr ? std::optional(*leader) : std::nullopt;
          },
          onward),
      load_reports_(directory, *this),
      forward_(lane, network, tls),
      turns_(lane) {}

CallCounts::~CallCounts() { lane_.cancel(timer_); }

void CallCounts::vouch_by(const access::Voucher& vouch) {
  reporter_.vouch_by(vouch);
  forward_.vouch_by(vouch);
}

void CallCounts::serve(http::Router& router) {
  using access::Right;
  using access::Where;
  router.add("GET", calls::calls_path, {Right::see, Where::behind},
             [this](const http::Request& request, http::Responder responder) {
               list(request, std::move(responder));
             });
  router.add("POST", calls::calls_path, {Right::take_part, Where::behind},
             [this](const http::Request& request, http::Responder responder) {
               take(request, std::move(responder));
             });
  load_reports_.serve(router);
}

void CallCounts::lead() { traffic_ = std::make_unique<calls::Traffic>(lane_.now()); }

void CallCounts::list(const http::Request& request, http::Responder responder) {
  if (traffic_ != nullptr) {
    return list_here(request, std::move(responder));
  }
  const std::string leader = sources_.leader();
  if (leader.empty() || Forward::was_forwarded(request)) {
    return responder.respond(
        http::error_response(503, "no app scheduler is the leader at the moment"));
  }
  forward_.send(leader, request, std::move(responder));
}

void CallCounts::list_here(const http::Request& request, http::Responder responder) {
  using Format = calls::Listing::Format;
  std::string app;
  Format format = Format::json;
  for (const auto& [name, value] : request.query) {
    if (name == "app") {
      app = access::place_of_app(value).substr(1);
    } else if (name == "format" && (value == "prometheus" || value == "json")) {
      format = value == "json" ? Format::json : Format::prometheus;
    } else {
      return responder.respond(http::error_response(
          400, "the valid parameters are app=NAME, and format=json or format=prometheus"));
    }
  }
  const char* const type =
      format == Format::json ? "application/json" : "text/plain; version=0.0.4";
  http::answer_at_length(turns_, {200, {{"Content-Type", type}}, ""}, std::move(responder),
                         [listing = std::make_unique<calls::Listing>(
                              *traffic_, lane_.now(), request.pass, app, format)](Bytes& text) {
                           return listing->write_more(text);
                         });
}

void CallCounts::take(const http::Request& request, http::Responder responder) {
  if (auto refused = names::refuse_who_is_no_machine(request, directory_)) {
    return responder.respond(*std::move(refused));
  }
  lane_.working_on("a report of calls");
  const auto tally = calls::tally_of(request.body);
  if (!tally) {
    return responder.respond(http::error_response(400, tally.error().message));
  }
  for (const auto& [key, numbers] : *tally) {
    add(key, numbers);
  }
  responder.respond({204, {}, ""});
}

void CallCounts::add(const calls::Key& key, const calls::Numbers& numbers) {
  if (traffic_ == nullptr) {
    return reporter_.add(key, numbers);
  }
  const auto entry = core_.apps().find(key.pair.to);
  if (entry == core_.apps().end()) {
    return;
  }
  // Runs of jobs would each be a caller of their own, and anybody may think of a name.
  calls::Pair pair = key.pair;
  const auto caller = core_.apps().find(pair.from);
  if (pair.from != calls::outside &&
      (caller == core_.apps().end() || !core::is_shown(caller->second))) {
    pair.from.clear();
  }
  // A long poll is overdue too, and no failure.
  const bool is_listed = pair.kind != calls::Kind::overdue;
  if (is_listed && !traffic_->add(pair, numbers, lane_.now()) && !std::exchange(is_full_, true)) {
    lane_.log().warning("services", "traffic metrics are limited to {} pairs of apps",
                        calls::pairs_max);
  }
  // No team scales another one's app by its mere word.
  if (sources_.on_requests && pair.kind == calls::Kind::requests &&
      (!key.is_said || is_of_team(key) || !sources_.are_rights_on())) {
    sources_.on_requests(pair.to, numbers.count);
  }
  if (!counts_for_trial(key, entry->second)) {
    return;
  }
  // What was overdue the trial has counted then, as failed: only its time is news.
  answered_.push_back({key.pair.to,
                       key.trial,
                       {key.is_late ? 0 : numbers.count, key.is_late ? 0 : numbers.failed,
                        numbers.timed(), numbers.micros}});
  if (timer_ == ports::TimerId()) {
    timer_ = lane_.after(answers_gather_for, scope_.wrap([this] {
      timer_ = {};
      sources_.submit(core::Answered{lane_.now(), std::exchange(answered_, {})});
    }));
  }
}

bool CallCounts::counts_for_trial(const calls::Key& key, const core::Core::Entry& entry) const {
  if (key.pair.kind == calls::Kind::connections || !core::Core::canary_share(entry)) {
    return false;
  }
  if (!key.is_said) {
    return true;
  }
  // Envoy counts each try at a port that is not open yet; and no team decides about another one's
  // change by its mere word.
  const bool is_checked = !entry.app.health_checks.empty() || !entry.app.readiness.empty();
  return is_checked && (is_of_team(key) || !sources_.are_rights_on());
}

}  // namespace synod::services
