#include "orchestration/controllers/nodes/peer_check.h"

#include "orchestration/controllers/nodes/prober.h"
#include "platform/json/value.h"

namespace synod::nodes {

void PeerCheck::ask(const std::vector<ports::HostPort>& agents, const std::string& peer,
                    Done done) {
  if (agents.empty()) {
    return done("");
  }
  const auto round = rounds_.insert(rounds_.end(), Round{{}, agents.size(), "", std::move(done)});
  http::Request request;
  request.target = std::string(probe_route) + "?peer=" + http::percent_encode(peer);
  for (const ports::HostPort& agent : agents) {
    const auto take = [this, round, host = agent.host](const Result<http::Response>& answer) {
      if (json::parse(answer ? answer->body : "").value_or({})["has_peer"].as_bool()) {
        round->holder = host;
      }
      if (--round->open == 0) {
        const Round ended = std::move(*round);
        rounds_.erase(round);
        ended.done(ended.holder);
      }
    };
    round->calls.push_back(
        client_.request(agent, request, {.timeout = Duration::seconds(5)}, take));
  }
}

}  // namespace synod::nodes
