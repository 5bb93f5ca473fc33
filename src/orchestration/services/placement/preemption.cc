#include "orchestration/services/placement/preemption.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace synod::services::placement {
namespace {

// In steps of the search; running the filters costs more than one.
constexpr std::int64_t search_budget = 10'000;
constexpr std::int64_t trial_cost = 25;

using Indices = std::vector<std::size_t>;
using Amounts = std::vector<Milli>;  // in the order of Request::resources

// A node without some of its tasks.
class Vacated {
 public:
  Vacated(const Query& query, Node node) : query_(query), node_(std::move(node)) {
    if (std::ranges::any_of(query.request.ports, &HostPort::published)) {
      occupancy_ = query.occupancy.around(node_.id, node_.host);
    }
  }

  Vacated& release(std::span<const Candidate> victims) {
    for (const Candidate& victim : victims) {
      node_.release(victim.allocation);
      occupancy_.remove(victim.task, node_.id, node_.host);
    }
    return *this;
  }
  const Node& node() const { return node_; }
  Query query() const { return {query_.request, query_.peers, occupancy_, query_.matches}; }
  bool fits() const { return !check(query(), node_); }

 private:
  const Query& query_;
  Node node_;
  Occupancy occupancy_;
};

std::pair<Harm, std::uint32_t> level_of(const Candidate& one) { return {one.harm, one.priority}; }

// Sums only rule sets of victims out. Whether one suffices is decided by the filters.
class VictimSearch {
 public:
  // `candidates`: the preferred victims first.
  VictimSearch(const Query& query, const Node& node, std::span<const Candidate> candidates)
      : query_(query), node_(node), candidates_(candidates) {
    const Request& request = query.request;
    for (const resources::Quantity& resource : request.resources) {
      deficit_.push_back(node.needed(request, resource) - node.available(request, resource.name));
    }
    for (const Candidate& candidate : candidates) {
      Amounts& gain = gains_.emplace_back();
      Amounts most = largest_.empty() ? Amounts(deficit_.size()) : largest_.back();
      for (const resources::Quantity& resource : request.resources) {
        gain.push_back(candidate.allocation.unreserved.of(resource.name) +
                       candidate.allocation.reserved.of(resource.name));
        most[gain.size() - 1] = std::max(most[gain.size() - 1], gain.back());
      }
      largest_.push_back(std::move(most));
    }
  }

  // Precondition: it fits without all candidates.
  Indices fewest() {
    for (std::size_t count = 0; count <= candidates_.size() && budget_ > 0; ++count) {
      if (choose(count, candidates_.size())) {
        return chosen_;
      }
    }
    Indices all(candidates_.size());
    std::iota(all.begin(), all.end(), 0);
    return largest_first(std::move(all));
  }

 private:
  bool fits_without(std::span<const std::size_t> victims) const {
    Vacated trial(query_, node_);
    for (const std::size_t victim : victims) {
      trial.release(candidates_.subspan(victim, 1));
    }
    return trial.fits();
  }

  void count_in(std::size_t candidate, Milli sign) {
    for (std::size_t i = 0; i < deficit_.size(); ++i) {
      deficit_[i] -= sign * gains_[candidate][i];
    }
  }

  // Whether this candidate and `others` of those before it could free enough.
  bool may_suffice(std::size_t candidate, std::size_t others) const {
    for (std::size_t i = 0; i < deficit_.size(); ++i) {
      const Milli rest = others == 0 ? 0 : largest_[candidate - 1][i] * static_cast<Milli>(others);
      if (gains_[candidate][i] + rest < deficit_[i]) {
        return false;
      }
    }
    return true;
  }

  // Adds `count` of the candidates before `end`. The earlier are preferred.
  // NOLINTNEXTLINE(misc-no-recursion): as deep as there are victims
  bool choose(std::size_t count, std::size_t end) {
    if (count == 0) {
      budget_ -= trial_cost;
      return fits_without(chosen_);
    }
    for (std::size_t last = count - 1; last < end && --budget_ > 0; ++last) {
      if (!may_suffice(last, count - 1)) {
        continue;
      }
      chosen_.push_back(last);
      count_in(last, 1);
      if (choose(count - 1, last)) {
        return true;
      }
      count_in(last, -1);
      chosen_.pop_back();
    }
    return false;
  }

  // In thousandths of each deficit. Who holds a requested port comes before all others.
  Milli usefulness(std::size_t candidate) const {
    Milli sum = 0;
    for (std::size_t i = 0; i < deficit_.size(); ++i) {
      sum += deficit_[i] > 0 ? std::min(gains_[candidate][i], deficit_[i]) * 1000 / deficit_[i] : 0;
    }
    for (const HostPort& port : query_.request.ports) {
      sum += std::ranges::count(candidates_[candidate].allocation.ports, port.number) * 1'000'000;
    }
    return sum;
  }

  // Precondition: it fits without `all`.
  Indices largest_first(Indices all) const {
    std::ranges::stable_sort(all, std::greater(), [this](std::size_t i) { return usefulness(i); });
    std::size_t count = 1;
    while (!fits_without(std::span(all).first(count))) {
      ++count;
    }
    all.resize(count);
    while (count-- > 0) {
      Indices others = all;
      others.erase(others.begin() + static_cast<std::ptrdiff_t>(count));
      if (fits_without(others)) {
        all = std::move(others);
      }
    }
    return all;
  }

  const Query& query_;
  const Node& node_;
  std::span<const Candidate> candidates_;
  Amounts deficit_;  // that `chosen_` leaves
  std::vector<Amounts> gains_;
  std::vector<Amounts> largest_;  // gains of the candidates up to each
  Indices chosen_;
  std::int64_t budget_ = search_budget;
};

}  // namespace

std::optional<Preemption> preempt_on(const Query& query, const Node& node,
                                     std::vector<Candidate> candidates) {
  Preemption preemption{node.id, {}, {.crowding = crowding_on(node, query.peers)}};
  if (!check(query, node)) {
    return preemption;
  }
  std::erase_if(candidates,
                [&](const Candidate& one) { return one.priority >= query.request.priority; });
  if (candidates.empty() || !Vacated(query, node).release(candidates).fits()) {
    return std::nullopt;
  }
  // From the worst level down, each gives only what all lower ones together cannot.
  std::ranges::stable_sort(candidates, {}, level_of);
  std::vector<Candidate>& victims = preemption.victims;
  for (std::span<const Candidate> rest = candidates; !rest.empty();) {
    const std::span level(std::ranges::lower_bound(rest, level_of(rest.back()), {}, level_of),
                          rest.end());
    rest = rest.first(rest.size() - level.size());
    Vacated base(query, node);
    const Query remaining = base.release(victims).release(rest).query();
    Indices needed = VictimSearch(remaining, base.node(), level).fewest();
    std::ranges::sort(needed, std::greater());
    for (const std::size_t index : needed) {
      victims.push_back(level[index]);
    }
  }
  std::ranges::reverse(victims);
  Preemption::Cost& cost = preemption.cost;
  for (const Candidate& victim : victims) {
    cost = {true,
            victim.harm,
            victim.priority,
            cost.crowding,
            cost.harmed + (victim.harm == Harm::none ? 0 : 1),
            victims.size()};
  }
  return preemption;
}

std::optional<Preemption> find_preemption(const Query& query, std::span<const Node> nodes,
                                          const CandidatesOn& candidates_on) {
  std::optional<Preemption> best;
  for (const Node& node : nodes) {
    std::optional<Preemption> here = preempt_on(query, node, candidates_on(node));
    if (here && (!best || here->cost < best->cost)) {
      best = std::move(here);
    }
  }
  return best;
}

}  // namespace synod::services::placement
