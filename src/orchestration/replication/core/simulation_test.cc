// The leader's and the nodes' decisions against a model of DRBD, under faults. A turn is 50 ms.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "orchestration/replication/core/drbd_model_test.h"
#include "orchestration/replication/core/leader.h"
#include "platform/base/prng.h"

namespace synod::replication {
namespace {

class Simulation {
 public:
  Simulation(std::uint64_t seed, Bug bug) : chance_(seed), bug_(bug) {}

  // Empty, or what went wrong.
  std::string run() {
    if (!settle()) {
      return "it is not created";
    }
    const std::uint64_t calm = 5 + chance_.below(60);
    for (int turn = 0; turn < 4000 && drbd_.violation.empty(); ++turn) {
      // Most races lie just behind a decision.
      if (chance_.below(now_ - changed_at_ < 20 ? calm / 4 + 2 : calm) == 0) {
        fault();
      }
      take_turn();
    }
    repair();
    bool is_redundant = settle();
    drbd_.at(record_.primary.id).copy.files.is_verify_due = true;
    if (is_redundant && settle() &&
        drbd_.at(record_.primary.id).block != drbd_.at(record_.standby.id).block) {
      return "the copies differ after a comparison";
    }
    drbd_.power_off(drbd_.at((chance_.below(2) == 0 ? record_.primary : record_.standby).id));
    is_redundant = is_redundant && settle();
    return !drbd_.violation.empty() ? drbd_.violation : is_redundant ? "" : "redundancy stays lost";
  }

  std::string state() const {
    const auto number = [](auto value) { return static_cast<int>(value); };
    std::string text = fmt::format("primary {} standby {} stage {} sync {} survivor {} doubt {}",
                                   record_.primary.id, record_.standby.id, number(record_.stage),
                                   number(record_.sync), number(record_.survivor), is_in_doubt_);
    for (const ModelMachine& one : drbd_.machines) {
      const Device& device = one.copy.device;
      text += fmt::format("; epoch {} link {} disks {}/{} primary {}",
                          one.stored.epoch - record_.epoch, number(device.link),
                          number(device.disk), number(device.peer_disk), device.is_primary);
    }
    return text;
  }

 private:
  struct Agent {
    std::optional<Resource> order;
    std::optional<std::pair<Step, Resource>> running;
    bool is_cut_off = false;
    // What the leader knows.
    Copy report;
    std::int64_t reported_at = -1000;
    std::int64_t valid_at = 0;
  };

  Duration since(std::int64_t turn) const { return Duration::millis((now_ - turn) * 50); }

  bool settle() {
    for (int turn = 0; turn < 12'000 && drbd_.violation.empty(); ++turn) {
      take_turn();
      if (turn % 100 == 99) {
        repair_volume(record_.primary.id);
      }
      const Observation seen = observe();
      if (turn > 200 && now_ - changed_at_ > 100 && !is_in_doubt_ &&
          record_.sync == Sync::current && is_available(record_, seen, "data") &&
          is_standby_useful(record_, seen) && record_.integrity.differing_kib == 0 &&
          !drbd_.has_errors) {
        return true;
      }
    }
    return false;
  }

  // As `volume repair` does.
  void repair_volume(const std::string& node) {
    if (storing_ || is_in_doubt_) {
      return;
    }
    Resource next = record_;
    if (record_.keeps_both_versions() &&
        (node == record_.primary.id ||
         (node == record_.standby.id && record_.sync == Sync::current))) {
      next.integrity.kept = node;
      drbd_.may_overwrite = true;
      store(next);
    } else if (next.integrity.has_errors && next.integrity.differing_kib == 0 &&
               next.integrity.repair == 0) {
      next.integrity.repair = next.epoch + 1;
      store(next);
    }
  }

  void repair() {
    drbd_.cut.clear();
    has_leader_ = true;
    for (ModelMachine& one : drbd_.machines) {
      one.is_on = true;
      one.has_bad_disk = agents_[one.id].is_cut_off = false;
    }
  }

  void power_off(ModelMachine& one) {
    drbd_.power_off(one);
    agents_[one.id].order.reset();
    agents_[one.id].running.reset();
  }

  void fault() {
    ModelMachine& one = drbd_.machines.at(chance_.below(3));
    switch (chance_.below(23)) {
      case 0: power_off(one); break;
      case 1: one.has_bad_disk = true; break;
      case 2:
      case 3: drbd_.cut.emplace(one.id, std::to_string(chance_.below(3))); break;
      case 4: agents_[one.id].is_cut_off = true; break;
      case 5:
        agents_[one.id].is_cut_off = true;
        drbd_.cut.emplace(record_.primary.id, record_.standby.id);
        break;
      case 6: has_leader_ = !has_leader_; break;
      case 7: leaving_ = record_.primary.id; break;
      case 8: drbd_.cut.clear(); break;
      case 9: one.is_on = true; break;
      case 10:
        if (chance_.below(4) == 0) {
          std::ranges::for_each(drbd_.machines, [this](ModelMachine& each) { power_off(each); });
        }
        break;
      case 11: recover_cluster(); break;
      case 12: now_ += chance_.below(4) == 0 ? 2000 : 100; break;  // no clock is trusted
      case 13: agents_[one.id].order.reset(); break;  // its agent restarts, and its step runs on
      case 14: change_leader(); break;
      case 15: one.block = static_cast<int>(now_); break;
      case 16: drbd_.at(record_.primary.id).copy.files.is_verify_due = true; break;
      case 17: repair_volume(one.id); break;
      case 18: drbd_.has_errors |= chance_.below(4) == 0; break;
      default: repair();
    }
  }

  // The next one has only what was stored.
  void change_leader() {
    if (const auto next = std::exchange(storing_, std::nullopt); next && chance_.below(2) == 0) {
      store(*next);
    }
    for (auto& [id, agent] : agents_) {
      agent.reported_at = -1000;
      agent.valid_at = now_;
    }
    changed_at_ = useful_at_ = now_;
  }

  void recover_cluster() {
    // After two consents, each of two copies may have been discarded once.
    if (chance_.below(3) != 0 || consents_ >= 2) {
      return;
    }
    const Resource backup =
        history_.at(history_.size() - 1 - chance_.below(std::min<std::size_t>(history_.size(), 6)));
    restore(backup);
    for (const Member& member : {backup.primary, backup.standby}) {
      if (chance_.below(4) == 0) {
        restore(backup);
        promote_with_consent(drbd_.at(member.id));
      }
    }
  }

  void restore(const Resource& backup) {
    record_ = backup;
    storing_.reset();
    zxid_epoch_ = backup.zxid_epoch + 256 + static_cast<std::int64_t>(chance_.below(3));
    is_in_doubt_ = may_be_restored(record_, zxid_epoch_) && bug_ != Bug::restored_record_trusted;
    stored_.clear();
  }

  // The user gives up what only the other nodes have.
  void promote_with_consent(ModelMachine& one) {
    repair();
    for (ModelMachine& other : drbd_.machines) {
      power_off(other);
    }
    one.is_on = true;
    exchange(one, agents_[one.id]);
    confirm(&record_, stored_);
    const Resource own = record_for(one.id, record_, stored_);
    if (!is_in_doubt_ || !own.has_member(one.id) || one.flags == Disk::inconsistent ||
        one.copy.setup.copy != (own.primary.id == one.id ? own.primary : own.standby).copy) {
      return;
    }
    std::erase_if(drbd_.acknowledged, [&one](int write) { return !one.writes.contains(write); });
    ++consents_;
    drbd_.may_overwrite = true;
    store(forced_onto(own, one.id));
    for (int turn = 0; turn < 1000 && !one.copy.setup.is_open; ++turn) {  // as the command waits
      take_turn();
    }
    drbd_.write(one);
  }

  void take_turn() {
    ++now_;
    for (ModelMachine& one : drbd_.machines) {
      if (!one.is_on) {
        continue;
      }
      if (chance_.below(8) == 0) {
        drbd_.run_kernel(one);
      }
      if (chance_.below(20) == 0) {
        drbd_.write(one);
      }
      if (chance_.below(2) == 0) {
        run_agent(one, agents_[one.id]);
      }
      if (has_leader_ && !agents_[one.id].is_cut_off && chance_.below(5) == 0) {
        exchange(one, agents_[one.id]);
      }
    }
    if (has_leader_ && chance_.below(3) == 0) {
      run_leader();
    }
    // A failed disk hides the marks of a comparison among those of the writes that it misses.
    const auto has_failed = [](const auto& one) { return one.copy.device.disk == Disk::failed; };
    drbd_.may_overwrite =
        std::ranges::any_of(drbd_.machines, &ModelMachine::is_marked) &&
        (drbd_.may_overwrite ||
         (record_.integrity.differing_kib == 0 && std::ranges::any_of(drbd_.machines, has_failed)));
    if (now_ % 16 == 0 && drbd_.violation.empty() && !drbd_.has_complete_copy()) {
      drbd_.violation = "no copy has all acknowledged writes";
    }
  }

  // A step takes effect some time after it was chosen.
  void run_agent(ModelMachine& one, Agent& agent) {
    if (const auto running = std::exchange(agent.running, std::nullopt)) {
      drbd_.perform(one, running->first, running->second);
      if (running->first == Step::remove) {
        agent.order.reset();
      }
    } else if (agent.order) {
      Steps steps = device_steps(*agent.order, one.id, one.copy, bug_);
      std::ranges::copy(file_steps(*agent.order, one.id, one.copy), std::back_inserter(steps));
      if (!steps.empty()) {
        agent.running = {steps[chance_.below(steps.size())], *agent.order};
      }
    }
  }

  void exchange(const ModelMachine& one, Agent& agent) {
    stored_[one.id] = agent.order.value_or(one.stored);
    if (!is_in_doubt_ && !storing_ && record_.nodes().contains(one.id) &&
        (record_.epoch > stored_[one.id].epoch || record_ == stored_[one.id])) {
      agent.order = record_;
    } else if (!is_in_doubt_ && !storing_ && record_.nodes().contains(one.id)) {
      is_in_doubt_ = is_newer(stored_[one.id], record_) && bug_ != Bug::restored_record_trusted;
      if (overrules(record_, stored_[one.id])) {
        store(record_, stored_[one.id].epoch);
      }
    }
    agent.report = one.copy;
    agent.reported_at = now_;
    agent.valid_at = one.copy.setup.epoch == record_.epoch ? now_ : agent.valid_at;
  }

  Observation observe() {
    const auto report_of = [this](const Member& member) {
      const Agent& agent = agents_[member.id];
      return now_ - agent.reported_at < 60 && agent.report.setup.epoch == record_.epoch
                 ? std::optional(agent.report)
                 : std::nullopt;
    };
    Observation seen{report_of(record_.primary), report_of(record_.standby),
                     since(agents_[record_.primary.id].valid_at),
                     since(agents_[record_.standby.id].valid_at), since(changed_at_)};
    useful_at_ = is_standby_useful(record_, seen) ? now_ : useful_at_;
    seen.standby_useless = since(useful_at_);
    seen.used = {"data"};
    seen.rebuild_after = Duration::seconds(90);
    seen.wants_switch = leaving_ == record_.primary.id;
    for (const auto& [id, agent] : agents_) {
      if (id != record_.primary.id && id != record_.standby.id && now_ - agent.reported_at < 60) {
        seen.spare = Member{id};
      }
    }
    return seen;
  }

  void store(const Resource& next, std::int64_t rival_epoch = 0) {
    useful_at_ = next.standby != record_.standby ? now_ : useful_at_;
    leaving_ = next.stage == Stage::releasing ? "" : leaving_;
    record_ = with_next_epoch(next, zxid_epoch_, rival_epoch);
    if (std::exchange(is_in_doubt_, false) && bug_ != Bug::restores_not_told_apart) {
      record_.lineage += fmt::format("{:03x}", history_.size());
    }
    history_.push_back(record_);
    changed_at_ = now_;
  }

  void run_leader() {
    if (const auto next = std::exchange(storing_, std::nullopt)) {
      store(*next);
    } else if (is_in_doubt_) {
      storing_ = confirm(&record_, stored_) ? std::optional(record_) : std::nullopt;
    } else if (const Resource decided = decide(record_, observe(), bug_).next; decided != record_) {
      storing_ = decided;
    }
  }

  Prng chance_;
  Bug bug_;
  DrbdModel drbd_;
  std::map<std::string, Agent> agents_;
  Resource record_{.epoch = 1,
                   .primary = {.id = "0", .copy = 1},
                   .standby = {.id = "1", .copy = 1},
                   .volumes = {{"data", Content::to_create}}};
  std::vector<Resource> history_{record_};
  int consents_ = 0;
  std::optional<Resource> storing_;
  StoredRecords stored_;
  std::string leaving_;
  bool has_leader_ = true;
  bool is_in_doubt_ = false;
  std::int64_t zxid_epoch_ = 0;
  std::int64_t now_ = 0;
  std::int64_t changed_at_ = 0;
  std::int64_t useful_at_ = 0;
};

TEST(ReplicationSimulation, LosesNoWriteAndBecomesRedundantAgain) {
  const char* given = std::getenv("SYNOD_REPLICATION_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  for (std::uint64_t seed = 0; seed < (given == nullptr ? 100 : std::stoull(given)); ++seed) {
    Simulation simulation(seed, Bug::none);
    EXPECT_EQ(simulation.run(), "") << "seed " << seed << ": " << simulation.state();
  }
}

TEST(ReplicationSimulation, FindsPlantedBugs) {
  for (const Bug bug :
       {Bug::promotes_while_syncing, Bug::resumes_before_eviction, Bug::survivor_not_checked,
        Bug::restored_record_trusted, Bug::never_rebuilds, Bug::restores_not_told_apart,
        Bug::interrupted_comparison_ignored}) {
    std::string found;
    for (std::uint64_t seed = 0; seed < 5000 && found.empty(); ++seed) {
      found = Simulation(seed, bug).run();
      found = (found == "redundancy stays lost") == (bug == Bug::never_rebuilds) ? found : "";
    }
    EXPECT_NE(found, "") << "bug " << static_cast<int>(bug);
  }
}

}  // namespace
}  // namespace synod::replication
