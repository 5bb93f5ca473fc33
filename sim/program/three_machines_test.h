// A whole cluster for tests that play one story.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <set>

#include "coordination/zkclient/adaptive_timeout.h"
#include "sim/network.h"
#include "sim/program/changer.h"
#include "sim/program/parts.h"
#include "sim/resources/witness.h"

namespace synod::sim {

inline constexpr std::size_t machines_count = 3;
inline constexpr std::size_t wanted_count = 6;

// Three machines as `synod join` sets them up: each has one of all.
class ThreeMachines {
 public:
  explicit ThreeMachines(std::uint64_t seed, Duration session_timeout, std::int32_t tick_ms = 500,
                         std::int64_t cpu_slowness = 1)
      : world_(WorldOptions{.seed = seed}),
        witness_(world_, resources::FrameworkOptions{}.agent_total),
        session_timeout_(session_timeout) {
    register_programs(world_);
    for (std::size_t i = 1; i <= machines_count; ++i) {
      machines_.push_back(
          &add_machine("m" + std::to_string(i), "10.0.0." + std::to_string(i), cpu_slowness));
      peers_.push_back({machines_.back()->address(), 2888});
      coordinators_.push_back({machines_.back()->address(), 2181});
      schedulers_.push_back({machines_.back()->address(), 8080});
    }
    for (std::size_t i = 0; i < machines_count; ++i) {
      coordination::ServerPlan plan;
      plan.id = static_cast<int>(i + 1);
      plan.peers = peers_;
      plan.tick_ms = tick_ms;
      machines_[i]->start("coordinator",
                          [plan](SimProcess& self) { return start_coordinator(self, plan); });
    }
  }

  // The machine on which master, scheduler and coordinator lead.
  SimMachine& leading() {
    SimMachine* first = nullptr;
    EXPECT_TRUE(wait(Duration::seconds(30), [&] {
      for (SimMachine* machine : machines_) {
        const SimProcess& coordinator = *machine->processes().front();
        first = coordinator_leads(coordinator) ? machine : first;
      }
      return first != nullptr;
    })) << "no coordinator leads";
    start_rest(*first);
    world_.run_for(Duration::seconds(5));  // who stands first leads
    for (SimMachine* machine : machines_) {
      if (machine != first) {
        start_rest(*machine);
      }
    }
    return *first;
  }

  void run_app(Duration within = Duration::seconds(60)) {
    SimMachine& clients = add_machine("f1", "10.0.4.1");
    clients.start("user", [this](SimProcess& self) {
      return std::make_shared<Changer>(self, schedulers_, 1, wanted_count);
    });
    EXPECT_TRUE(wait(within, [this] { return runs_whole(); })) << all_runs();
  }

  bool wait(Duration most, const std::function<bool()>& condition) {
    const Instant deadline = world_.now() + most;
    while (!condition() && world_.now() < deadline) {
      world_.run_for(Duration::millis(200));
    }
    return condition();
  }

  // Each instance once.
  bool runs_whole() const {
    std::set<std::uint32_t> places;
    for (const resources::RunRecord& run : witness_.runs()) {
      if (!run.ended && !places.insert(run.index).second) {
        return false;
      }
    }
    return places.size() == wanted_count;
  }
  std::size_t running_on(const SimMachine& machine) const {
    std::size_t count = 0;
    for (const resources::RunRecord& run : witness_.runs()) {
      count += !run.ended && run.machine == machine.name() ? 1 : 0;
    }
    return count;
  }
  std::string all_runs() const {
    std::string text;
    for (const resources::RunRecord& run : witness_.runs()) {
      text += "\n  " + show(run);
    }
    return text;
  }
  const std::vector<ports::Address>& schedulers() const { return schedulers_; }
  World& world() { return world_; }
  const std::vector<SimMachine*>& machines() const { return machines_; }
  // Of masters and schedulers that have exited by themselves.
  int restarts() const { return restarts_; }
  std::size_t runs() const { return witness_.runs().size(); }
  Duration longest_session_timeout() const {
    Duration longest;
    for (const auto& timeout : timeouts_) {
      longest = std::max(longest, timeout->current());
    }
    return longest;
  }

  void start_all() {
    for (SimMachine* machine : machines_) {
      start_rest(*machine);
    }
  }
  void start_agent_on(SimMachine& machine) {
    resources::AgentPlan agent;
    agent.name = machine.name();
    agent.coordinators = coordinators_;
    agent.listen = {machine.address(), 5051};
    agent.resources = "cpus:4;mem:4000;disk:10000;ports:[31000-31100]";
    machine.start("agent", [agent](SimProcess& self) { return start_agent(self, agent); });
  }

 private:
  // As systemd does.
  void supervise(SimMachine& machine, const std::string& name, const Main& main) {
    machine.start(name, main).on_end([this, &machine, name, main](const SimProcess& ended) {
      if (ended.status().value_or(ports::ExitStatus()).code == 1) {
        ++restarts_;
        world_.after(Duration::seconds(1), [this, &machine, name, main] {
          if (machine.powered()) {
            supervise(machine, name, main);
          }
        });
      }
    });
  }

  std::shared_ptr<zkclient::AdaptiveTimeout> new_timeout() {
    return timeouts_.emplace_back(std::make_shared<zkclient::AdaptiveTimeout>(session_timeout_));
  }

  SimMachine& add_machine(const std::string& name, const std::string& address,
                          std::int64_t cpu_slowness = 1) {
    MachineOptions options;
    options.name = name;
    options.cpu_slowness = cpu_slowness;
    options.address = address;
    return world_.add_machine(options);
  }

  void start_rest(SimMachine& machine) {
    resources::MasterPlan master;
    master.name = machine.name();
    master.coordinators = coordinators_;
    master.listen = {machine.address(), 5050};
    master.session_timeout = session_timeout_;
    master.usual_patience = true;
    master.kept_timeout = new_timeout();
    supervise(machine, "master", [master](SimProcess& self) { return start_master(self, master); });
    resources::SchedulerPlan scheduler;
    scheduler.coordinators = coordinators_;
    scheduler.listen = {machine.address(), 8080};
    scheduler.session_timeout = session_timeout_;
    scheduler.kept_timeout = new_timeout();
    supervise(machine, "services",
              [scheduler](SimProcess& self) { return start_scheduler(self, scheduler); });
    start_agent_on(machine);
  }

  World world_;
  resources::Witness witness_;
  Duration session_timeout_;
  std::vector<std::shared_ptr<zkclient::AdaptiveTimeout>> timeouts_;
  int restarts_ = 0;
  std::vector<SimMachine*> machines_;
  std::vector<ports::Address> peers_;
  std::vector<ports::Address> coordinators_;
  std::vector<ports::Address> schedulers_;
};

}  // namespace synod::sim
