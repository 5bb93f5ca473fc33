// decide() against a model of an ensemble whose requests arrive late, under seeded faults.
#include "orchestration/controllers/ensembles/core/decide.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "platform/base/prng.h"

namespace synod::services::ensembles {
namespace {

class Model {
 public:
  Model(std::uint64_t seed, PlantedBug planted) : random_(seed), planted_(planted) {}

  // What went wrong first; "" if nothing did.
  std::string run() {
    for (int i = 0; i < 400 && wrong_.empty(); ++i) {
      disturb();
      turn();
    }
    for (auto& [id, process] : processes_) {
      process.down_for = std::min(process.down_for, 1);
    }
    for (int i = 0; i < 400 && wrong_.empty(); ++i) {
      if (turn() == State::healthy && requests_.empty()) {
        return outcome();
      }
    }
    return wrong_.empty() ? "it never became healthy" : wrong_;
  }

 private:
  struct Process {
    int down_for = 0;  // turns
    int silent_for = 0;
    std::int64_t restart = 0;
    std::optional<bool> draining;
  };

  bool happens(std::uint64_t one_in) { return random_.below(one_in) == 0; }
  bool is_up(MemberId id) const {
    return processes_.contains(id) && processes_.at(id).down_for == 0;
  }
  std::size_t down_among(const std::set<MemberId>& ids) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(ids, [this](MemberId id) { return !is_up(id); }));
  }
  bool has_quorum() const { return 2 * down_among(config_.voters) < config_.voters.size(); }

  void disturb() {
    if (happens(40)) {
      stored_.spec.members = 1 + 2 * static_cast<std::uint32_t>(random_.below(3));
    }
    stored_.restart += happens(50) ? 1 : 0;
    for (auto& [id, process] : processes_) {
      if (happens(80)) {
        process.down_for = happens(4) ? 60 : 5;
      } else if (happens(40)) {
        process.draining = happens(2);
      }
    }
  }

  View observe() {
    View view;
    for (const Member& member : stored_.members) {
      if (happens(3)) {
        view.members[member.id].reserved = Site{.agent_id = "a" + std::to_string(member.id)};
      }
    }
    for (const auto& [id, process] : processes_) {
      Sight& sight = view.members[id];
      sight.silent = Duration::seconds(20) * process.silent_for;
      sight.draining = process.draining;
      sight.restarted = process.restart;
      if (is_up(id)) {
        const bool votes = config_.voters.contains(id);
        sight.report =
            Report{has_quorum(), votes, votes && id == *config_.voters.begin(), true, ""};
      }
    }
    for (const Member& member : stored_.retired) {
      view.members[member.id].deleted = !processes_.contains(member.id);
    }
    if (has_quorum()) {
      view.membership = config_;
    }
    return view;
  }

  // Agents follow the record, each in its own time.
  void follow_orders() {
    for (const Member& member : stored_.members) {
      if (!may_start(stored_) || !member.is_placed() || happens(2)) {
        continue;
      }
      Process& process =
          processes_.try_emplace(member.id, Process{2, 0, member.restart, {}}).first->second;
      if (std::exchange(process.restart, member.restart) != member.restart) {
        process.down_for = std::max(process.down_for, 3);
      }
    }
    if (config_.voters.empty() && may_start(stored_)) {
      for (const Member& member : stored_.members) {
        config_.voters.insert(member.id);
      }
    }
    for (const Member& member : stored_.retired) {
      processes_.erase(member.id);
    }
    for (auto& [id, process] : processes_) {
      process.down_for -= process.down_for > 0 ? 1 : 0;
      process.silent_for = process.down_for > 0 ? process.silent_for + 1 : 0;
    }
  }

  void deliver_requests() {
    std::erase_if(requests_, [this](const Membership& request) {
      if (!happens(6)) {
        return false;
      }
      if (request.version == config_.version && has_quorum()) {
        config_ = {config_.version + 1, request.voters};
      }
      return true;
    });
  }

  void check(const Decision& decision) {
    if (decision.store && decision.store->restarting != 0 &&
        decision.store->restarting != stored_.restarting) {
      std::set<MemberId> others = config_.voters;
      others.erase(decision.store->restarting);
      wrong_ = down_among(others) > 0 ? "a second voter was restarted" : wrong_;
    }
    if (decision.reconfigure && down_among(*decision.reconfigure) > 0) {
      for (const MemberId id : config_.voters) {
        if (is_up(id) && id != stored_.restarting && !decision.reconfigure->contains(id)) {
          wrong_ = "a healthy voter was removed while another was down";
        }
      }
    }
    for (const MemberId id : config_.voters) {
      wrong_ = stored_.find(id) == nullptr ? "the data of a voter was deleted" : wrong_;
    }
  }

  State turn() {
    const Decision decision = decide(stored_, observe(), planted_);
    check(decision);
    // A scheduler that dies has stored its step, or not.
    if (decision.store && !happens(10)) {
      stored_ = *decision.store;
    }
    if (decision.reconfigure) {
      requests_.push_back({config_.version, *decision.reconfigure});
    }
    deliver_requests();
    follow_orders();
    return decision.state;
  }

  std::string outcome() const {
    const bool is_done = std::ranges::all_of(stored_.members, [this](const Member& member) {
      return config_.voters.contains(member.id) && !member.draining &&
             processes_.at(member.id).restart == stored_.restart;
    });
    return is_done && config_.voters.size() == stored_.spec.members ? ""
                                                                    : "it is healthy too early";
  }

  Prng random_;
  PlantedBug planted_;
  Ensemble stored_;
  Membership config_;
  std::map<MemberId, Process> processes_;
  std::vector<Membership> requests_;  // reconfigurations on their way
  std::string wrong_;
};

std::string first_failure(PlantedBug planted, std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    if (const std::string wrong = Model(seed, planted).run(); !wrong.empty()) {
      return wrong + ", with seed " + std::to_string(seed);
    }
  }
  return "";
}

TEST(Decide, no_quorum_is_given_up_and_every_change_ends) {
  EXPECT_EQ(first_failure(PlantedBug::none, 150), "");
}

TEST(Decide, the_model_finds_planted_bugs) {
  EXPECT_TRUE(first_failure(PlantedBug::restarts_without_gate, 150).starts_with("a second voter"));
  EXPECT_TRUE(first_failure(PlantedBug::removes_without_gate, 150).starts_with("a healthy voter"));
  EXPECT_TRUE(first_failure(PlantedBug::deletes_without_fence, 150).starts_with("the data of"));
}

TEST(Decide, numbers_fit_into_a_byte) {
  Ensemble ensemble;
  ensemble.next_id = 255;
  ensemble.retired = {{.id = 1}};
  std::vector<MemberId> ids;
  const Ensemble next = decide(ensemble, {}).store.value_or(Ensemble());
  std::ranges::transform(next.members, std::back_inserter(ids), &Member::id);
  EXPECT_EQ(ids, (std::vector<MemberId>{255, 2, 3}));
}

TEST(Decide, a_deleted_ensemble_is_kept_until_its_agents_confirm) {
  Ensemble ensemble;
  ensemble.removed = true;
  ensemble.members = {{1, {.agent_id = "A", .agent_name = "a1"}}};
  ensemble = decide(ensemble, {}).store.value_or(Ensemble());
  EXPECT_EQ(decide(ensemble, {}).message, "it is being deleted; waiting for the agent a1");
  View view;
  view.members[1].deleted = true;
  EXPECT_TRUE(decide(decide(ensemble, view).store.value_or(Ensemble()), view).erase);
}

}  // namespace
}  // namespace synod::services::ensembles
