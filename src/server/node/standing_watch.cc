#include "server/node/standing_watch.h"

#include <algorithm>
#include <utility>

#include "server/config/content.h"
#include "server/node/issuer.h"

namespace synod::cli {
namespace {

constexpr Duration standing_interval = Duration::seconds(2);
constexpr Duration standing_interval_max = Duration::seconds(8);

}  // namespace

StandingWatch::StandingWatch(machine::Machine& machine, ports::Lane& lane,
                             const agent::Options& options, NodePaths paths, Run run)
    : disk_(machine.disk()),
      lane_(lane),
      paths_(std::move(paths)),
      given_(zkclient::parse_connect_string(options.master).value_or({})),
      roster_(options.coordinators),
      run_(std::move(run)),
      query_(lane, machine.network(), paths_.certificate) {
  check_after(Duration::seconds(1));
}

void StandingWatch::check_after(Duration delay) {
  timer_ = lane_.after(delay, [this] { check(); });
}

void StandingWatch::check() {
  const std::string pem = read_content(paths_.certificate).value_or("");
  const auto chain = machine::certificates_in(pem);
  // An open connection outlives the certificate.
  const bool is_invalid = !chain.empty() && is_out_of_date(chain.front(), lane_.wall());
  if (is_accepted_ && !is_invalid) {
    backoff_ = Duration();
    return check_after(standing_interval_max);
  }
  query_.ask(pem, control_plane(), [this, is_invalid](const Standing& standing) {
    const bool has_answer = !standing.key_id.empty();
    if (has_answer) {
      act(standing);
    } else if (is_invalid && disk_.exists(paths_.login).value_or(false)) {
      run_("extend its certificate, which is out of date by its own clock",
           "--extend=" + given_.path);
    }
    backoff_ = std::min(backoff_ + standing_interval, standing_interval_max);
    check_after(backoff_);
  });
}

// Not former voters: after a recovery they may be another cluster, which has removed this node.
std::vector<std::string> StandingWatch::control_plane() const {
  const auto learned = roster_ == nullptr ? std::vector<ports::HostPort>() : roster_->servers();
  std::vector<std::string> hosts;
  for (const ports::HostPort& server : learned.empty() ? given_.servers : learned) {
    hosts.push_back(server.host);
  }
  for (const std::string& name : disk_.list(paths_.data).value_or({})) {
    if (name.starts_with(successor_marker_prefix)) {
      hosts.push_back(read_content(paths_.data + "/" + name).value_or(""));
    }
  }
  return hosts;
}

void StandingWatch::act(const Standing& standing) {
  using Kind = Standing::Kind;
  const bool is_news = std::exchange(logged_, standing.kind) != standing.kind;
  if (standing.kind == Kind::removed) {
    lane_.log().warning("node",
                        "the cluster has removed this node: stopping its tasks and servers");
    run_("leave its cluster", "--removed=" + standing.key_id);
  } else if (standing.renewed) {
    const Status installed =
        install_renewed(paths_.certificate, standing.key_id, standing.trust, *standing.renewed);
    if (installed) {
      lane_.log().info("tls", "renewed {}, which was out of date", paths_.certificate);
    } else {
      lane_.log().warning("tls", "cannot use the renewed certificate; check the clocks: {}",
                          installed.error().message);
    }
  } else if (is_news && standing.kind != Kind::member) {
    lane_.log().error(
        "node", "the cluster rejects this node: its certificate {}. Join it again with a token",
        standing.kind == Kind::revoked ? "is revoked" : "is out of date, and cannot be renewed");
  }
}

}  // namespace synod::cli
