#include "orchestration/controllers/nodes/core/control_plane.h"
#include "orchestration/controllers/nodes/core/spread.h"
#include "orchestration/operations/core/voters.h"

#include <algorithm>
#include <utility>

namespace synod::nodes {
namespace {

constexpr std::uint32_t number_max = 255;
// A new coordinator copies the whole state first.
constexpr Duration promotion_time_min = Duration::seconds(120);
constexpr Duration vacancy_wait = Duration::seconds(120);
// After a node's promotion has failed, before a working voter moves there.
constexpr Duration move_backoff = Duration::seconds(3600);

std::string up_condition(const std::string& host) { return "up " + host; }
std::string down_condition(const std::string& host) { return "down " + host; }

// To an odd number: two voters are less available than one.
std::size_t growth_of(std::size_t voters) { return voters % 2 == 0 ? 1 : 2; }

bool has_server(const View& view, std::uint32_t number) {
  return std::ranges::contains(view.servers, number, &Server::number);
}

bool is_spare(const Records& records, const View& view, const std::string& host) {
  return records.nodes.at(host).number == 0 && view.reporting.contains(host) &&
         records.removal_of(host) == nullptr;
}

// `members`: those that it would join. One whose promotion has failed must not keep out the others.
std::string spare_for(const Records& records, const View& view, const Hosts& members) {
  const auto rank = [&](const std::string& host) {
    const Node& node = records.nodes.at(host);
    return std::tuple(node.has_failed,
                      node.has_failed ? Rank() : rank_among(records, members, host),
                      node.demoted_at);
  };
  std::string best;
  for (const auto& [host, node] : records.nodes) {
    if (is_spare(records, view, host) && (best.empty() || rank(host) < rank(best))) {
      best = host;
    }
  }
  return best;
}

// The ensemble's list is the truth: it also changes by hand, and by a recovery.
void follow_ensemble(Records& records, const View& view) {
  for (auto& [host, node] : records.nodes) {
    if (const Server* server = server_at(view, host)) {
      node.number = server->number;
      node.is_listed = true;
      node.has_failed = node.has_failed && !server->votes;
    } else if (node.is_listed) {
      node.number = 0;
      node.is_listed = false;
      node.demoted_at = view.wall;
    } else if (has_server(view, node.number) || records.removal_of(host) != nullptr) {
      node.number = 0;
    }
  }
  const auto voters =
      static_cast<std::uint32_t>(std::ranges::count(view.servers, true, &Server::votes));
  records.voters_max = std::min(std::max(records.voters_max, voters), records.size);
}

// Another machine may have joined at such an address, and needs a moment to report.
void forget_vacated(Records& records, const View& view, Timers& timers) {
  for (auto& [host, node] : records.nodes) {
    node.is_vacated = node.is_vacated && !records.machines.contains(host);
  }
  std::erase_if(records.nodes, [&](const auto& one) {
    const bool is_unused =
        one.second.is_vacated && one.second.number == 0 && !view.reporting.contains(one.first);
    return held_for(timers, "vacated " + one.first, is_unused, view.now) >= vacancy_wait;
  });
}

// Not the lowest free one: a node tells a new coordinator from its former one by the number.
std::uint32_t next_number(Records& records, const View& view) {
  const auto is_taken = [&](std::uint32_t number) {
    return has_server(view, number) || std::ranges::any_of(records.nodes, [&](const auto& node) {
             return node.second.number == number;
           });
  };
  for (std::uint32_t tries = 0; tries < number_max; ++tries) {
    records.last_number = records.last_number % number_max + 1;
    if (!is_taken(records.last_number)) {
      return records.last_number;
    }
  }
  return 0;
}

class ControlPlane {
 public:
  ControlPlane(const View& view, const Timers& timers, Decision& decision)
      : view_(view), timers_(timers), records_(decision.records), decision_(decision) {
    for (const Server& server : view.servers) {
      if (server.votes) {
        voters_.push_back(&server);
      } else if (records_.nodes.contains(server.host) && !is_unwanted(server)) {
        observers_.push_back(&server);
      }
      if (!is_unwanted(server)) {
        members_.push_back(server.host);
      }
    }
    move_ = plan_move();
    // Whoever does not serve leaves first, then whoever is suited least.
    std::ranges::stable_sort(voters_, std::greater(), [&](const Server* one) {
      return std::pair(!one->serves, rank_among(records_, members_, one->host));
    });
    std::ranges::stable_sort(observers_, {}, [&](const Server* one) { return !is_ready(*one); });
  }

  void decide() {
    if (drop_observer() || reserve() || promote_spare() || swap() || grow() || move()) {
      return;
    }
    shrink();
  }

 private:
  bool is_ready(const Server& server) const { return works(view_, server.host); }

  bool is_lost(const Server& server) const {
    const auto at = replaced_at(records_, timers_, server.host);
    return at.has_value() && view_.now >= *at;
  }

  bool is_unwanted(const Server& server) const {
    return !server.host.empty() && (records_.removal_of(server.host) != nullptr || is_lost(server));
  }

  bool is_due_to_leave(const Server& server) const {
    const Operation* removal = server.host.empty() ? nullptr : records_.removal_of(server.host);
    return removal != nullptr && removal->step == Operation::Step::leave_ensemble;
  }

  std::size_t wanted_voters() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(voters_, [&](const Server* one) { return !is_unwanted(*one); }));
  }

  // A zone that comes and goes must not move a voter each time.
  bool is_settled(const std::string& host) const {
    const auto up = timers_.find(up_condition(host));
    return up != timers_.end() && view_.now - up->second >= records_.replace_after;
  }

  // Nothing of a move is stored: its observer is the only candidate until it has ended.
  std::optional<Move> plan_move() const {
    if (wanted_voters() != voters_.size() || voters_.size() > records_.size ||
        observers_.size() > 1) {
      return std::nullopt;
    }
    Hosts voters;
    Preference worst = Preference::promoted;
    for (const Server* voter : voters_) {
      voters.push_back(voter->host);
      worst = std::max(worst, get<Preference>(rank_among(records_, {}, voter->host)));
    }
    if (!observers_.empty()) {
      return best_move(records_, voters, {observers_.front()->host});
    }
    Hosts spares;
    for (const auto& [host, node] : records_.nodes) {
      const bool backs_off =
          node.has_failed && view_.wall.millis - node.demoted_at.millis < move_backoff.millis();
      if (is_spare(records_, view_, host) && !backs_off &&
          (node.preference < worst || is_settled(host))) {
        spares.push_back(host);
      }
    }
    return best_move(records_, voters, spares);
  }

  bool move() {
    if (!move_ || std::ranges::any_of(voters_, [&from = move_->from, this](const Server* one) {
          return one->host != from && records_.nodes.contains(one->host) && !is_ready(*one);
        })) {
      return false;
    }
    if (observers_.empty()) {
      promote(move_->to);
      return true;
    }
    return is_ready(*observers_.front()) &&
           change({*observers_.front()}, server_at(view_, move_->from));
  }

  void promote(const std::string& spare) {
    records_.nodes[spare].number = next_number(records_, view_);
  }

  // I1.
  bool change(std::vector<Server> joining, const Server* leaving) {
    operations::Voters after{joining.size(), joining.size()};
    for (const Server* voter : voters_) {
      if (voter != leaving) {
        after.add(voter->serves);
      }
    }
    for (Server& server : joining) {
      server.votes = true;
    }
    if (risk_of_change(after, leaving != nullptr && leaving->serves) !=
        operations::VoterRisk::none) {
      return false;
    }
    decision_.reconfiguration = {std::move(joining), {}};
    if (leaving != nullptr) {
      decision_.reconfiguration->leaving = {leaving->number};
    }
    return true;
  }

  // False if it is stored already.
  bool note_failure(const Server& server) {
    const auto node = records_.nodes.find(server.host);
    return node != records_.nodes.end() && !std::exchange(node->second.has_failed, true);
  }

  // One that failed, is being removed, or is not needed because a lost voter has returned.
  bool drop_observer() {
    const bool has_surplus =
        !move_ && !observers_.empty() && wanted_voters() + observers_.size() > records_.size;
    for (const Server& server : view_.servers) {
      if (!server.votes && (is_lost(server) || is_due_to_leave(server) ||
                            (has_surplus && &server == observers_.back()))) {
        if (is_lost(server) && note_failure(server)) {
          return true;
        }
        decision_.reconfiguration = {{}, {server.number}};
        return true;
      }
    }
    return false;
  }

  bool reserve() {
    for (const auto& [host, node] : records_.nodes) {
      if (node.number != 0 && !node.is_listed) {
        decision_.reconfiguration = {{{node.number, host}}, {}};
        return true;
      }
    }
    return false;
  }

  bool promote_spare() {
    const std::string spare = spare_for(records_, view_, members_);
    if (spare.empty() || wanted_voters() + observers_.size() >= records_.size) {
      return false;
    }
    promote(spare);
    return true;
  }

  bool swap() {
    if (observers_.empty() || !is_ready(*observers_.front())) {
      return false;
    }
    return std::ranges::any_of(voters_, [&](const Server* voter) {
      return is_unwanted(*voter) && change({*observers_.front()}, voter);
    });
  }

  bool grow() {
    const std::size_t count = growth_of(voters_.size());
    if (voters_.size() + count > records_.size || observers_.size() < count ||
        !is_ready(*observers_[count - 1])) {
      return false;
    }
    std::vector<Server> joining;
    joining.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      joining.push_back(*observers_[i]);
    }
    return change(std::move(joining), nullptr);
  }

  // A serving voter that is being removed waits for a replacement that is on its way.
  void shrink() {
    for (const Server* voter : voters_) {
      const bool is_surplus = voters_.size() > records_.size &&
                              records_.nodes.contains(voter->host) &&
                              (is_unwanted(*voter) || wanted_voters() > records_.size);
      const bool leaves = is_due_to_leave(*voter) && (observers_.empty() || !voter->serves);
      if ((is_surplus || leaves) && change({}, voter)) {
        return;
      }
    }
  }

  const View& view_;
  const Timers& timers_;
  Records& records_;
  Decision& decision_;
  std::vector<const Server*> voters_;
  std::vector<const Server*> observers_;  // on their way to a vote
  Hosts members_;                         // that are to stay
  std::optional<Move> move_;
};

}  // namespace

Duration held_for(Timers& timers, const std::string& condition, bool holds, Instant now) {
  if (!holds) {
    timers.erase(condition);
    return {};
  }
  return now - timers.try_emplace(condition, now).first->second;
}

const Server* server_at(const View& view, const std::string& host) {
  const auto found = std::ranges::find(view.servers, host, &Server::host);
  return host.empty() || found == view.servers.end() ? nullptr : &*found;
}

bool works(const View& view, const std::string& host) {
  const Server* server = server_at(view, host);
  return server != nullptr && server->serves && view.masters.contains(host) &&
         view.schedulers.contains(host) && !view.isolated.contains(host);
}

bool is_vote_due(const Records& records, const View& view, const std::string& host) {
  const auto is_ready = [&](const Server& one) { return !one.votes && works(view, one.host); };
  const auto voters =
      static_cast<std::size_t>(std::ranges::count(view.servers, true, &Server::votes));
  const Server* server = server_at(view, host);
  return server != nullptr && is_ready(*server) && voters + growth_of(voters) <= records.size &&
         std::cmp_greater_equal(std::ranges::count_if(view.servers, is_ready), growth_of(voters));
}

std::optional<Instant> replaced_at(const Records& records, const Timers& timers,
                                   const std::string& host) {
  const auto down = timers.find(down_condition(host));
  if (down == timers.end()) {
    return std::nullopt;
  }
  if (records.nodes.contains(host) && records.nodes.at(host).is_vacated) {
    return down->second;
  }
  const bool is_starting = timers.contains("starting " + host);
  return down->second +
         std::max(records.replace_after, is_starting ? promotion_time_min : Duration());
}

std::string best_spare(const Records& records, const View& view) {
  return spare_for(records, view, {});
}

std::string why_needed(const Records& records, const View& view, const std::string& host) {
  Records after = records;
  after.operations[host] = {.host = host, .removes = true};
  const auto stays = [&](const std::string& other) { return after.removal_of(other) == nullptr; };
  const bool has_successor =
      !best_spare(after, view).empty() || std::ranges::any_of(view.servers, [&](const Server& one) {
        return !one.votes && records.nodes.contains(one.host) && stays(one.host);
      });
  if (has_successor) {
    return "";
  }
  if (view.masters.contains(host) && std::ranges::none_of(view.masters, stays)) {
    return "it has the cluster's only master";
  }
  const Server* own = server_at(view, host);
  const auto others = [&](bool serves) {
    return std::ranges::any_of(view.servers, [&](const Server& one) {
      return one.votes && one.serves == serves && (one.host.empty() || stays(one.host));
    });
  };
  return own == nullptr || !own->votes ? ""
         : !others(true)               ? "no other coordinator serves"
         : own->serves && others(false)
             ? "another coordinator is down: start or remove that one first"
             : "";
}

void decide_control_plane(const View& view, Timers& timers, Decision& decision) {
  const Records before = decision.records;
  follow_ensemble(decision.records, view);
  forget_vacated(decision.records, view, timers);
  for (const auto& [host, node] : decision.records.nodes) {
    const Server* server = server_at(view, host);
    held_for(timers, down_condition(host), server != nullptr && !works(view, host), view.now);
    held_for(timers, up_condition(host), view.reporting.contains(host), view.now);
    held_for(timers, "starting " + host,
             server != nullptr && !server->votes && view.reporting.contains(host), view.now);
  }
  if (decision.records == before) {
    ControlPlane(view, timers, decision).decide();
  }
}

}  // namespace synod::nodes
