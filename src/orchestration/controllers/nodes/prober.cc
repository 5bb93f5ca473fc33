#include "orchestration/controllers/nodes/prober.h"

#include <algorithm>
#include <array>

#include "platform/base/text/strings.h"
#include "platform/json/value.h"

namespace synod::nodes {
namespace {

constexpr Duration dial_timeout = Duration::seconds(2);  // a lost SYN is repeated once
constexpr Duration lateness_max = Duration::millis(500);
constexpr std::size_t probe_targets_max = 100;
constexpr std::array<const char*, 4> probed_names = {"connected", "refused", "lost", "unknown"};

// A Lane that was held up may see the timeout before the connection.
Probed meaning_of(const Error& error, Duration took) {
  switch (error.code) {
    case ErrorCode::refused: return Probed::refused;
    case ErrorCode::unreachable: return Probed::lost;
    case ErrorCode::timed_out:
      return took > dial_timeout + lateness_max ? Probed::unknown : Probed::lost;
    default: return Probed::unknown;
  }
}

std::optional<std::vector<ports::Address>> targets_of(const http::Request& request) {
  std::vector<ports::Address> targets;
  const auto list = request.query.find("tcp");
  if (list == request.query.end() || list->second.empty()) {
    return targets;
  }
  for (const std::string_view one : text::split(list->second, ',')) {
    const auto at = ports::parse_host_port(std::string(one), 0);
    if (!at || at->port == 0 || targets.size() == probe_targets_max) {
      return std::nullopt;
    }
    targets.push_back({at->host, at->port});
  }
  return targets;
}

}  // namespace

Probed probed_named(std::string_view name) {
  const auto* found = std::ranges::find(probed_names, name);
  return found == probed_names.end() ? Probed::unknown
                                     : static_cast<Probed>(found - probed_names.begin());
}

void Prober::probe(const std::vector<ports::Address>& targets, Done done) {
  if (targets.empty()) {
    return done({});
  }
  const auto batch = batches_.insert(
      batches_.end(),
      Batch{{}, std::vector<Probed>(targets.size()), targets.size(), std::move(done)});
  for (std::size_t i = 0; i < targets.size(); ++i) {
    const auto take = [this, batch, i,
                       begun = lane_.now()](const Result<std::unique_ptr<ports::Stream>>& stream) {
      batch->results[i] =
          stream ? Probed::connected : meaning_of(stream.error(), lane_.now() - begun);
      if (--batch->open == 0) {
        const Batch ended = std::move(*batch);
        batches_.erase(batch);
        ended.done(ended.results);
      }
    };
    batch->dials.push_back(network_.dial(lane_, targets[i], {.timeout = dial_timeout}, take));
  }
}

void Prober::serve(http::Router& router, std::function<bool(const http::Request&)> is_allowed,
                   std::function<std::vector<std::string>()> stale,
                   std::function<bool(const std::string&)> has_tunnel_peer) {
  const auto answer = [this, is_allowed = std::move(is_allowed), stale = std::move(stale),
                       has_peer = std::move(has_tunnel_peer)](const http::Request& request,
                                                              http::Responder responder) {
    if (!is_allowed(request)) {
      return responder.respond(
          http::error_response(403, "This needs the certificate of a control plane node"));
    }
    if (const auto peer = request.query.find("peer"); peer != request.query.end()) {
      return responder.respond(http::json_response(
          200, json::to_string(json::Value::object({{"has_peer", has_peer(peer->second)}}))));
    }
    const auto targets = targets_of(request);
    if (!targets) {
      return responder.respond(
          http::error_response(400, "tcp lists at most 100 addresses with ports"));
    }
    probe(*targets, [stale, to = std::make_shared<http::Responder>(std::move(responder))](
                        const std::vector<Probed>& results) {
      json::Value words = json::Value::array();
      for (const Probed one : results) {
        words.push(probed_names.at(static_cast<std::size_t>(one)));
      }
      const std::vector<std::string> servers = stale();
      to->respond(http::json_response(
          200,
          json::to_string(json::Value::object(
              {{"tcp", words}, {"stale", json::Value::Array(servers.begin(), servers.end())}}))));
    });
  };
  router.add("GET", probe_route, {access::Right::see, access::Where::open}, answer);
}

}  // namespace synod::nodes
