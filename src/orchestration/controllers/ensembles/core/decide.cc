#include "orchestration/controllers/ensembles/core/decide.h"
#include "orchestration/operations/core/voters.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace synod::services::ensembles {
namespace {

// Their agents may be gone for good.
constexpr std::size_t retired_max = 32;
constexpr MemberId member_id_max = 255;

std::string member_name(MemberId id) { return "member " + std::to_string(id); }

class Decider {
 public:
  Decider(const Ensemble& stored, const View& view, PlantedBug planted)
      : stored_(stored), next_(stored), view_(view), planted_(planted) {}

  Decision decide() {
    take_facts();
    if (stored_.removed) {
      return remove_all();
    }
    if (next_ != stored_) {
      return store("recording what its agents report");
    }
    if (!stored_.founded) {
      return found();
    }
    // An answer from before the last proposal is too old.
    if (!view_.membership || view_.membership->version < stored_.proposed.value_or(0)) {
      return {State::failed, "it has no quorum, so no member is replaced"};
    }
    membership_ = *view_.membership;
    return maintain();
  }

 private:
  const Sight& sight(MemberId id) const {
    static const Sight nothing;
    const auto found = view_.members.find(id);
    return found == view_.members.end() ? nothing : found->second;
  }
  bool is_voter(MemberId id) const { return membership_.voters.contains(id); }
  bool leads(MemberId id) const { return sight(id).report.value_or(Report()).leads; }
  bool answers_well(MemberId id) const {
    const Report report = sight(id).report.value_or(Report());
    return report.serves && report.caught_up && (report.votes || !is_voter(id));
  }
  // One that was ordered to restart may go down at any moment.
  bool is_healthy(MemberId id) const { return answers_well(id) && id != stored_.restarting; }
  operations::Voters census(const std::set<MemberId>& ids) const {
    operations::Voters voters;
    for (const MemberId id : ids) {
      voters.add(is_healthy(id));
    }
    return voters;
  }

  Decision store(std::string message) const {
    return {State::progressing, std::move(message), next_};
  }

  void take_facts() {
    for (Member& member : next_.members) {
      const Sight& seen = sight(member.id);
      if (!member.is_placed() && seen.reserved) {
        member.site = *seen.reserved;
      }
      if (!seen.agent_id.empty()) {
        member.site.agent_id = seen.agent_id;
      }
      member.draining = seen.draining.value_or(member.draining);
    }
    std::erase_if(next_.retired, [this](const Member& one) { return sight(one.id).deleted; });
  }

  void retire(MemberId id) {
    const auto member = std::ranges::find(next_.members, id, &Member::id);
    if (member->is_placed()) {
      next_.retired.push_back(*member);
    }
    next_.members.erase(member);
    next_.restarting = next_.restarting == id ? 0 : next_.restarting;
    if (next_.retired.size() > retired_max) {
      next_.retired.erase(next_.retired.begin());
    }
  }

  bool is_in_use(MemberId id) const {
    return next_.find(id) != nullptr || std::ranges::contains(next_.retired, id, &Member::id);
  }

  // A server's number has one byte, so after the last one the oldest are used again.
  void add_member() {
    MemberId id = 0;
    for (MemberId tries = 0; tries < member_id_max && (id == 0 || is_in_use(id)); ++tries) {
      id = next_.next_id < 1 || next_.next_id > member_id_max ? 1 : next_.next_id;
      next_.next_id = id + 1;
    }
    next_.members.push_back({.id = id, .restart = next_.restart});
  }

  Decision remove_all() {
    while (!next_.members.empty()) {
      retire(next_.members.front().id);
    }
    if (next_ != stored_) {
      return store("it is being deleted");
    }
    if (stored_.retired.empty()) {
      return {.message = "it is deleted", .erase = true};
    }
    return {State::progressing, "it is being deleted; waiting for the agent " +
                                    stored_.retired.front().site.agent_name};
  }

  Decision found() {
    if (may_start(stored_)) {
      // Until its first reconfiguration /zookeeper/config only repeats the leader's zoo.cfg.
      if (view_.membership && view_.membership->version == 0) {
        return {.message = "its members are starting", .reconfigure = view_.membership->voters};
      }
      next_.founded = view_.membership.has_value();
      return next_.founded ? store("it has a quorum")
                           : Decision{State::progressing, "its members are starting"};
    }
    while (next_.members.size() > stored_.spec.members) {
      retire(next_.members.back().id);
    }
    while (next_.members.size() < stored_.spec.members) {
      add_member();
    }
    return next_ != stored_ ? store("its members are being placed") : waiting();
  }

  // The members that are to be its voters: of too many, those that need the fewest changes.
  std::set<MemberId> choose_target() const {
    std::vector<MemberId> staying;
    for (const Member& member : stored_.members) {
      if (!member.draining && sight(member.id).silent < stored_.spec.replace_after) {
        staying.push_back(member.id);
      }
    }
    std::ranges::sort(staying, {}, [this](MemberId id) {
      return std::tuple(!is_voter(id), !is_healthy(id), !leads(id), id);
    });
    staying.resize(std::min<std::size_t>(staying.size(), stored_.spec.members));
    return {staying.begin(), staying.end()};
  }

  // As near to the target as is safe now.
  std::set<MemberId> next_voters(const std::set<MemberId>& target) const {
    std::set<MemberId> voters = membership_.voters;
    std::vector<MemberId> extras;
    std::ranges::set_difference(voters, target, std::back_inserter(extras));
    std::ranges::sort(extras, {},
                      [this](MemberId id) { return std::tuple(is_healthy(id), leads(id), id); });
    std::ranges::copy_if(target, std::inserter(voters, voters.end()),
                         [this](MemberId id) { return is_healthy(id); });
    bool removes_healthy = false;
    for (std::size_t i = 0; i < extras.size() && voters.size() > stored_.spec.members; ++i) {
      removes_healthy = removes_healthy || is_healthy(extras[i]);
      voters.erase(extras[i]);
    }
    const bool is_gated = removes_healthy && planted_ != PlantedBug::removes_without_gate;
    const bool is_safe = risk_of_change(census(voters), is_gated) == operations::VoterRisk::none;
    return is_safe && voters.size() % 2 == 1 ? voters : membership_.voters;
  }

  // nullopt: these are the voters, and no request for others can still take effect.
  std::optional<Decision> change_voters(const std::set<MemberId>& voters) {
    const bool is_proposed = stored_.proposed == membership_.version;
    if (voters != membership_.voters && !is_proposed) {
      next_.proposed = membership_.version;
      return store("changing its voters");
    }
    // To the same voters, too: the new version voids a request that may still be on its way (E2).
    if (voters != membership_.voters ||
        (is_proposed && planted_ != PlantedBug::deletes_without_fence)) {
      return Decision{.message = "changing its voters", .reconfigure = voters};
    }
    return std::nullopt;
  }

  Decision maintain() {
    if (const Member* member = stored_.find(stored_.restarting);
        member != nullptr && sight(member->id).restarted == member->restart &&
        answers_well(member->id)) {
      next_.restarting = 0;
      return store(member_name(member->id) + " has restarted");
    }
    const std::set<MemberId> target = choose_target();
    if (target.size() < stored_.spec.members) {
      add_member();
      return store("adding " + member_name(next_.members.back().id));
    }
    if (auto change = change_voters(next_voters(target))) {
      return *std::move(change);
    }
    for (const Member& member : stored_.members) {
      if (!is_voter(member.id) && !target.contains(member.id)) {
        retire(member.id);
        return store("deleting " + member_name(member.id));
      }
    }
    if (Member* member = next_to_restart()) {
      member->restart = stored_.restart;
      next_.restarting = member->id;
      return store("restarting " + member_name(member->id));
    }
    return waiting();
  }

  // One that is down first, the leader last.
  Member* next_to_restart() {
    const auto order = [this](const Member& one) {
      return std::tuple(one.restart == stored_.restart || !one.is_placed(), is_healthy(one.id),
                        leads(one.id), one.id);
    };
    const auto first = std::ranges::min_element(next_.members, {}, order);
    if (stored_.restarting != 0 || first == next_.members.end() || std::get<0>(order(*first))) {
      return nullptr;
    }
    std::set<MemberId> others = membership_.voters;
    others.erase(first->id);
    return may_restart_voter(census(others)) || planted_ == PlantedBug::restarts_without_gate
               ? &*first
               : nullptr;
  }

  Decision waiting() const {
    const Member* down = nullptr;
    const Member* unplaced = nullptr;
    const Member* changing = nullptr;
    for (const Member& member : stored_.members) {
      if (!member.is_placed()) {
        unplaced = unplaced == nullptr ? &member : unplaced;
      } else if (is_voter(member.id) && !answers_well(member.id) &&
                 member.id != stored_.restarting) {
        down = &member;
      } else if (!is_voter(member.id) || member.id == stored_.restarting) {
        changing = &member;
      }
    }
    if (down != nullptr) {
      return {State::degraded,
              member_name(down->id) + " on " + down->site.agent_name +
                  (sight(down->id).report ? " is not in sync yet" : " does not respond") +
                  (unplaced != nullptr ? ", and its replacement waits for an agent" : "")};
    }
    if (unplaced != nullptr) {
      return {State::pending, member_name(unplaced->id) + " waits for an agent"};
    }
    if (changing != nullptr) {
      return {State::progressing, member_name(changing->id) + " on " + changing->site.agent_name +
                                      (is_voter(changing->id) ? " is restarting" : " is joining")};
    }
    return {State::healthy, "all members serve and vote"};
  }

  const Ensemble& stored_;
  Ensemble next_;
  const View& view_;
  PlantedBug planted_;
  Membership membership_;
};

}  // namespace

const Member* Ensemble::find(MemberId id) const {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

const char* to_string(State state) {
  switch (state) {
    case State::healthy: return "Healthy";
    case State::progressing: return "Progressing";
    case State::pending: return "Pending";
    case State::degraded: return "Degraded";
    case State::failed: return "Failed";
  }
  return "Failed";
}

bool may_start(const Ensemble& ensemble) {
  return ensemble.founded ||
         (!ensemble.members.empty() && std::ranges::all_of(ensemble.members, &Member::is_placed));
}

Decision decide(const Ensemble& stored, const View& view, PlantedBug planted) {
  return Decider(stored, view, planted).decide();
}

}  // namespace synod::services::ensembles
