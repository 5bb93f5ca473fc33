#include "server/node/node_controller.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>

#include "coordination/coordinator/config/zoo_config.h"
#include "coordination/election/election.h"
#include "coordination/zkclient/adaptive_timeout.h"
#include "orchestration/rights/keeper.h"

namespace synod::cli {
namespace {

constexpr Duration round_interval = Duration::seconds(1);
constexpr Duration operation_interval = Duration::millis(200);
constexpr Duration round_timeout = Duration::seconds(20);
constexpr Duration report_life_min = Duration::seconds(8);
constexpr Duration report_life_each = Duration::millis(60);
constexpr std::size_t waiting_requests_max = 1000;
constexpr char members_path[] = "/zookeeper/config";

std::int64_t members_version_in(std::string_view text) {
  constexpr std::string_view key = "version=";
  std::int64_t version = 0;
  if (const std::size_t at = text.rfind(key); at != std::string_view::npos) {
    std::from_chars(text.data() + at + key.size(), text.data() + text.size(), version, 16);
  }
  return version;
}

// As `synod join` writes it; an observer's election port marks a reservation (decision 1721).
std::string line_of(const nodes::Server& server) {
  const auto at = [&server](std::uint16_t port) {
    return ports::to_string(ports::HostPort{server.host, port});
  };
  return fmt::format("server.{}={}:{};;{}", server.number, at(node_peer_port),
                     server.votes ? "3888:participant" : "3889:observer", at(2181));
}

ports::HostPort client_address_of(const coordinator::ServerLine& server, bool by_tls) {
  const auto& client = by_tls ? server.secure_client : server.client;
  const bool is_any = !client || client->host == "0.0.0.0" || client->host == "::";
  return {is_any ? server.peer.host : client->host, client ? client->port : std::uint16_t{2181}};
}

void observe_agents(const nodes::Records& records, const master::core::View& all,
                    nodes::View* view) {
  using State = master::core::AgentView::State;
  if (records.operations.empty()) {
    return;
  }
  for (const auto& agent : all.agents) {
    if (records.operations.contains(agent->id.value)) {
      view->agents[agent->id.value] = {agent->state == State::recovered
                                           ? nodes::Agent::State::recovering
                                           : nodes::Agent::State::up,
                                       agent->drain.has_value(), agent->tasks.size()};
    }
  }
  for (const auto& lost : all.unreachable) {
    view->agents.try_emplace(lost.id.value, nodes::Agent{nodes::Agent::State::unreachable});
  }
}

}  // namespace

std::string host_of_address(const std::string& address) {
  return ports::parse_host_port(address, 0).value_or(ports::HostPort{}).host;
}

NodeController::NodeController(const master::ExtensionHost& host, ports::Network& network,
                               zkclient::ConnectString zk, std::shared_ptr<ClusterCa> ca)
    : host_(host),
      network_(network),
      zk_(std::move(zk)),
      steps_(host, std::move(ca), [this] { begin_round(); }) {
  host_.lane.after(round_interval, scope_.wrap([this] { tick(); }));
}

std::string NodeController::record_path() const {
  return zk_.path + rights::records_path + "/" + nodes_node;
}

const NodeRound* NodeController::last_round() const {
  return last_ && host_.is_leading() && host_.lane.now() - last_->view.now < round_timeout
             ? &*last_
             : nullptr;
}

void NodeController::submit(Request request, Reply reply) {
  if (waiting_.size() >= waiting_requests_max) {
    reply(http::error_response(503, "too many requests about nodes are waiting"));
    return;
  }
  waiting_.push_back({std::move(request), std::move(reply)});
  begin_round();
}

void NodeController::tick() {
  const bool is_busy = last_ && !last_->stored.records.operations.empty();
  host_.lane.after(is_busy ? operation_interval : round_interval, scope_.wrap([this] { tick(); }));
  if (round_began_ && host_.lane.now() - *round_began_ > round_timeout) {
    fail_round("the coordinators do not respond");
  }
  if (!host_.is_leading() || round_began_) {
    return;
  }
  if (!is_idle_) {  // most masters never need a session of their own
    host_.read(nodes_node, scope_.wrap([this](const Result<Bytes>& text) {
      if (!is_idle_ && (text.ok() || text.error().code == ErrorCode::not_found)) {
        const auto stored = text.ok() ? decode_nodes(*text) : StoredNodes();
        is_idle_ = stored.ok() && stored->is_idle();
        is_idle() ? void() : begin_round();
      }
    }));
  } else if (!is_idle()) {
    begin_round();
  }
}

void NodeController::begin_round() {
  is_wanted_again_ = round_began_.has_value();
  if (round_began_) {
    return;
  }
  round_began_ = host_.lane.now();
  if (client_ == nullptr || client_->state() == zkclient::State::expired) {
    zkclient::ClientOptions options;
    options.connect = zk_;
    options.connect.path.clear();
    options.adaptive_timeout = std::make_shared<zkclient::AdaptiveTimeout>(Duration::seconds(4));
    client_ =
        std::make_unique<zkclient::Client>(host_.lane, network_, options, [](zkclient::State) {});
  }
  if (!last_) {
    client_->sync(members_path, [](const auto&) {});
  }
  client_->get_data(record_path(), nullptr,
                    round_.wrap([this](const zkclient::Answer<zkclient::Data>& data) {
                      if (!data.ok() && data.error().code != zkwire::Code::no_node) {
                        return fail_round(zkclient::to_string(data.error()));
                      }
                      auto stored = data.ok() ? decode_nodes(data->data) : StoredNodes();
                      if (!stored.ok()) {
                        return fail_round(stored.error().message);
                      }
                      const auto read = std::make_shared<Read>();
                      read->round.stored = *std::move(stored);
                      read->version = data.ok() ? std::optional(data->stat.version) : std::nullopt;
                      read_members(read);
                    }));
}

// After the records, so that it is at least as new as they are.
void NodeController::read_members(const std::shared_ptr<Read>& read) {
  client_->get_data(members_path, nullptr,
                    round_.wrap([this, read](const zkclient::Answer<zkclient::Data>& data) {
                      if (!data.ok() && data.error().code != zkwire::Code::no_node &&
                          data.error().code != zkwire::Code::no_auth) {
                        return fail_round(zkclient::to_string(data.error()));
                      }
                      read->round.members = data.ok() ? data->data : "";
                      read->members_version = members_version_in(read->round.members);
                      probe(read);
                    }));
}

// Only the first look at a list of servers is waited for: a dead one answers late.
void NodeController::probe(const std::shared_ptr<Read>& read) {
  const auto members = coordinator::parse_members(read->round.members).value_or({}).servers;
  zkclient::ConnectString connect = zk_;
  connect.roster = nullptr;
  connect.servers.clear();
  for (const coordinator::ServerLine& server : members) {
    if (server.client || server.secure_client) {
      connect.servers.push_back(client_address_of(server, zk_.tls.enabled()));
    }
  }
  if (coordinators_ == nullptr || connect.servers != probed_) {
    probed_ = connect.servers;
    coordinators_ = std::make_unique<master::Coordinators>(host_.lane, network_, connect);
    has_probed_ = false;
  }
  auto go_on = round_.wrap([this, read, members] {
    has_probed_ = true;
    for (const coordinator::ServerLine& server : members) {
      const auto& all = coordinators_->last();
      const auto seen = std::ranges::find(all, client_address_of(server, zk_.tls.enabled()),
                                          &master::CoordinatorView::endpoint);
      // Of one that cannot be asked, the ensemble itself judges whether a change keeps a quorum.
      const bool serves = seen == all.end() || seen->state == "leader" ||
                          seen->state == "follower" || seen->state == "observer";
      read->round.view.servers.push_back(
          {coordinator::number_of(server.id),
           server.peer.port == node_peer_port ? server.peer.host : "", !server.observer, serves});
    }
    host_.look(round_.wrap([this, read](std::shared_ptr<const master::Picture> picture) {
      read->round.picture = std::move(picture);
      finish_round(*read);
    }));
  });
  // A master that has had no rounds for a while knows nothing recent.
  if (has_probed_ && last_ && host_.lane.now() - last_->view.now < round_interval * 3) {
    coordinators_->look(round_interval / 2, [] {});
    go_on();
  } else {
    coordinators_->look(Duration(), go_on);
  }
}

void NodeController::finish_round(Read& read) {
  NodeRound& round = read.round;
  nodes::View& view = round.view;
  view.now = host_.lane.now();
  view.wall = host_.lane.wall();
  for (const master::Identity& one : round.picture->masters) {
    view.masters.insert(one.ip);
  }
  for (const master::Server& one : round.picture->schedulers) {
    view.schedulers.insert(host_of_address(one.address));
  }
  const Duration life = report_life_min + report_life_each * std::ssize(reports);
  std::erase_if(reports, [&](const auto& report) { return view.now - report.second.at > life; });
  for (const auto& [host, report] : reports) {
    view.reporting.insert(host);
  }
  const StoredNodes before = round.stored;
  taken_ = std::exchange(waiting_, {});
  std::vector<http::Response> responses;
  responses.reserve(taken_.size());
  for (const Waiting& one : taken_) {
    responses.push_back(one.request(round));
  }
  observe_agents(round.stored.records, *round.picture->view, &view);
  view.confirmed = steps_.confirmed(round.stored.records);
  for (const std::string& key : steps_.take_refused()) {
    round.stored.records.operations.erase(key);
  }
  const nodes::Decision decision = nodes::decide(round.stored.records, view, timers_);
  round.stored.records = decision.records;
  const bool has_changed = round.stored != before;
  auto done = round_.wrap([=, this](const Status& written) {
    if (!written.ok()) {
      return fail_round(written.error().message);
    }
    last_ = read.round;
    is_idle_ = last_->stored.is_idle();
    for (std::size_t i = 0; i < taken_.size(); ++i) {
      taken_[i].reply(responses[i]);
    }
    taken_.clear();
    for (const std::string& key : decision.steps) {
      steps_.carry_out(key, decision.records.operations.at(key), *last_->picture);
    }
    decision.reconfiguration ? reconfigure(read, *decision.reconfiguration)
                             : end_round(has_changed);
  });
  has_changed ? write(read, done) : done(Status());
}

void NodeController::write(const Read& read, const std::function<void(Status)>& done) {
  const auto written = [done](const auto& answer) {
    done(answer.ok() ? Status() : Error{ErrorCode::io, zkclient::to_string(answer.error())});
  };
  const std::string text = encode_nodes(read.round.stored);
  if (read.version) {
    client_->set_data(record_path(), text, *read.version, written);
    return;
  }
  const zkwire::AclList acl = election::private_acl_for(zk_);
  client_->create_path(
      zk_.path + rights::records_path, [](const zkclient::Answer<void>&) {}, acl);
  client_->create(record_path(), text, zkclient::CreateMode::persistent, written, acl);
}

void NodeController::reconfigure(const Read& read, const nodes::Reconfiguration& change) {
  std::vector<std::string> lines(change.joining.size());
  std::ranges::transform(change.joining, lines.begin(), line_of);
  const std::string joining = fmt::format("{}", fmt::join(lines, ","));
  const std::string leaving = fmt::format("{}", fmt::join(change.leaving, ","));
  client_->reconfig(
      joining, leaving, "", read.members_version,
      round_.wrap([=, this](const zkclient::Answer<zkclient::Data>& answer) {
        const zkwire::Code code = answer.ok() ? zkwire::Code::ok : answer.error().code;
        reconfiguration_problem_ =
            code == zkwire::Code::no_auth ? "the masters may not change the ensemble's members"
            : code == zkwire::Code::reconfig_disabled
                ? "the coordinators' zoo.cfg does not set reconfigEnabled=true"
                : "";
        if (answer.ok()) {
          host_.lane.log().info("nodes", "reconfigured the ensemble: add [{}], remove [{}]",
                                joining, leaving);
        }
        end_round(answer.ok());
      }));
}

void NodeController::end_round(bool again) {
  host_.lane.after(Duration(), round_.wrap([this, again] {
    round_.reset();
    round_began_.reset();
    if (again || is_wanted_again_ || !waiting_.empty()) {
      begin_round();
    }
  }));
}

// Every request may be repeated.
void NodeController::fail_round(const std::string& why) {
  for (auto* list : {&taken_, &waiting_}) {
    for (const Waiting& one : std::exchange(*list, {})) {
      one.reply(http::error_response(503, "the node records are not available: " + why));
    }
  }
  is_idle_ = false;
  is_wanted_again_ = false;
  end_round(false);
}

}  // namespace synod::cli
