// Apps with a lease and jobs that forbid overlap never run twice at once, whatever happens to their
// node's network, agent or executor, while clocks drift and masters and schedulers change.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>

#include "sim/ensembles/clients.h"
#include "sim/network.h"
#include "sim/processes.h"
#include "sim/program/parts.h"
#include "sim/world.h"

namespace synod::sim {
namespace {

constexpr std::array<const char*, 5> lease_writers = {"short", "long", "stable", "job",
                                                      "leased-job"};

class LeaseRun {
 public:
  explicit LeaseRun(std::uint64_t seed, PlantedBug planted = PlantedBug::none)
      : planted_(planted), world_(WorldOptions{.seed = seed}) {
    register_programs(world_);
    world_.programs().add("write", "", [this](SimProcess& self, Launch&) { return write(self); });
    add_machine("store", {"coordinator"});
    add_machine("m1", {"master", "services", "agent"});
    add_machine("m2", {"master", "services", "agent"});
    add_machine("w1", {"agent"});
    add_machine("w2", {"agent"});
    user_ = &add_machine("user", {}).start("user", [](SimProcess& self) {
      return std::make_shared<ensembles::Operator>(
          self, std::vector<ports::Address>{{"10.0.0.2", 8080}, {"10.0.0.3", 8080}});
    });
    supervise();
    world_.run_for(Duration::seconds(5));
    put_app("short", 15, "");
    put_app("long", 45, "");
    put_app("stable", 30, R"(,"stableIdentity":true)");
    put_job("job", "");
    put_job("leased-job", R"(,"stopAfterSeconds":30)");
    await_writers();
  }

  // The first violation, or "".
  std::string play() {
    for (int round = 0; round < 6 && violation_.empty(); ++round) {
      const std::string victim = lease_writers.at(world_.prng().below(lease_writers.size()));
      strike(writers_.at(victim)->machine());
      for (std::uint64_t i = world_.prng().below(4); i < 4; ++i) {
        world_.run_for(Duration::millis(world_.prng().between(2000, 25'000)));
        disturb();
      }
      repair();
      await_writers();
    }
    return violation_;
  }

  // From the isolation of its node.
  Duration time_to_move(const std::string& name) {
    world_.run_for(Duration::millis(world_.prng().between(2000, 6000)));
    const SimMachine& old = writers_.at(name)->machine();
    const Instant begin = world_.now();
    cut(old, true, true);
    wait([&] { return writers_.contains(name) && &writers_.at(name)->machine() != &old; });
    EXPECT_EQ(violation_, "");
    return world_.now() - begin;
  }

  // All apps, after an agent has killed this one: no master could lead, and its executor hung.
  std::string apps_after_outage(const std::string& name) {
    for (SimProcess* hung : running(writers_.at(name)->machine(), "executor")) {
      hung->pause();
    }
    cut(*world_.find_machine("store"), true, true);
    EXPECT_TRUE(wait([&] { return !writers_.contains(name); }));
    repair();
    await_writers();
    send("GET", "/synod/v1/services", "");
    return user_->program<ensembles::Operator>()->body();
  }

 private:
  SimMachine& add_machine(const std::string& name, std::vector<std::string> roles) {
    MachineOptions options;
    options.name = name;
    options.address = fmt::format("10.0.0.{}", world_.machines().size() + 1);
    options.clock_drift_ppm = world_.prng().between(0, 10'000) - 5000;
    roles_[name] = std::move(roles);
    return world_.add_machine(options);
  }

  static std::vector<SimProcess*> running(const SimMachine& machine, const std::string& role) {
    std::vector<SimProcess*> found;
    for (const auto& process : machine.processes()) {
      const std::string& name = process->argv.size() > 1 ? process->argv[1] : process->name();
      if (process->alive() && name == role) {
        found.push_back(&*process);
      }
    }
    return found;
  }

  void supervise() {
    for (const auto& [name, roles] : roles_) {
      SimMachine& machine = *world_.find_machine(name);
      for (const std::string& role : roles) {
        if (machine.powered() && running(machine, role).empty()) {
          machine.start(role, [this](SimProcess& self) { return start(self); });
        }
      }
    }
    world_.after(Duration::seconds(1), [this] { supervise(); });
  }

  Program start(SimProcess& process) const {
    const std::string& name = process.machine().name();
    const std::string& host = process.machine().address();
    const std::vector<ports::Address> store = {{"10.0.0.1", 2181}};
    if (process.name() == "coordinator") {
      coordination::ServerPlan plan;
      plan.id = 1;
      plan.peers = {{host, 2888}};
      return start_coordinator(process, plan);
    }
    if (process.name() == "master") {
      resources::MasterPlan plan{.name = name, .coordinators = store, .listen = {host, 5050}};
      plan.usual_patience = true;
      plan.session_timeout = Duration::millis(1200);
      return start_master(process, plan);
    }
    if (process.name() == "services") {
      return start_scheduler(
          process,
          {.coordinators = store, .listen = {host, 8080}, .planted_in_operations = planted_});
    }
    resources::AgentPlan plan{.name = name,
                              .coordinators = store,
                              .listen = {host, 5051},
                              .resources = "cpus:4;mem:4000;disk:1000;ports:[31000-31100]"};
    plan.planted = planted_;
    return start_agent(process, plan);
  }

  // The program of all workloads. It uses its whole grace period.
  Program write(SimProcess& process) {
    const std::string name = process.argv.at(1);
    const std::uint64_t token = std::stoull(process.env.at("SYNOD_FENCING_TOKEN"));
    if (writers_.contains(name)) {
      violate(fmt::format("{} runs twice, on {} and {}", name, writers_[name]->machine().name(),
                          process.machine().name()));
    } else if (token <= std::exchange(tokens_[name], token)) {
      violate("the fencing token of " + name + " has not risen");
    }
    writers_[name] = &process;
    process.on_signal([](int /*signal*/) {});
    process.on_end([this, name](SimProcess&) { writers_.erase(name); });
    if (name.ends_with("job")) {
      process.main_lane().after(Duration::seconds(100), [&process] { process.exit(0); });
    }
    return std::make_shared<int>();
  }

  void violate(const std::string& text) {
    if (violation_.empty()) {
      violation_ = fmt::format("at {} ms {}, after{}", world_.now().millis(), text, story_);
    }
  }

  bool wait(const std::function<bool()>& condition) {
    const Instant deadline = world_.now() + Duration::seconds(200);
    while (!condition() && world_.now() < deadline) {
      world_.run_for(Duration::millis(100));
    }
    return condition();
  }

  void await_writers() {
    world_.run_for(Duration::seconds(10));
    if (!wait([this] { return writers_.size() == lease_writers.size(); })) {
      violate("not all workloads run");
    }
  }

  void send(const std::string& method, const std::string& path, const std::string& body) {
    auto& user = *user_->program<ensembles::Operator>();
    user.send(method, path, body);
    EXPECT_TRUE(wait([&] { return user.is_idle(); }));
    EXPECT_EQ(user.status() / 100, 2) << path << ": " << user.body();
  }
  void put_app(const std::string& name, int lease, const std::string& more) {
    send(
        "PUT", "/v2/apps/" + name,
        fmt::format(
            R"({{"args":["write","{}"],"cpus":0.1,"unreachableStrategy":{{"stopAfterSeconds":{}}}{}}})",
            name, lease, more));
  }
  void put_job(const std::string& name, const std::string& more) {
    send("POST", "/v1/jobs",
         fmt::format(R"({{"id":"{0}","run":{{"args":["write","{0}"],"cpus":0.1,"mem":32{1}}}}})",
                     name, more));
    send("POST", "/v1/jobs/" + name + "/schedules",
         R"({"id":"often","cron":"@every 10s","concurrencyPolicy":"FORBID"})");
  }

  void cut(const SimMachine& machine, bool outbound, bool inbound) {
    for (const auto& [other, roles] : roles_) {
      if (outbound && other != machine.name()) {
        world_.network().cut(machine.name(), other);
      }
      if (inbound && other != machine.name()) {
        world_.network().cut(other, machine.name());
      }
    }
  }

  void delay_renewals(const SimMachine& machine, Duration delay) {
    for (const char* master : {"m1", "m2"}) {
      if (master != machine.name()) {
        world_.network().slow(master, machine.name(), delay);
      }
    }
  }

  std::string draw(const std::vector<std::string>& words) {
    const std::string& word = words[world_.prng().below(words.size())];
    story_ += fmt::format(" {}@{}", word, world_.now().millis());
    return word;
  }

  void strike(SimMachine& machine) {
    story_ += "\n" + machine.name();
    const std::string fault =
        draw({"cut", "mute", "deaf", "delay", "delay", "agent", "executor", "restart", "power"});
    if (fault == "power") {
      return machine.power_off();
    }
    if (fault == "delay") {
      delay_renewals(machine, Duration::millis(world_.prng().between(3000, 7000)));
      world_.run_for(Duration::millis(world_.prng().between(2000, 12'000)));
    }
    for (SimProcess* hung : running(machine, fault)) {
      hung->pause();
    }
    cut(machine, fault != "deaf" && fault != "agent",
        fault != "mute" && fault != "delay" && fault != "agent");
    if (fault == "restart") {
      world_.run_for(Duration::seconds(10));
      kill(machine, "agent");
    }
  }

  static void kill(const SimMachine& machine, const std::string& role) {
    for (SimProcess* process : running(machine, role)) {
      process->kill();
    }
  }

  void disturb() {
    const std::string what = draw({"master", "services", "scale", "nothing", "nothing"});
    kill(*world_.find_machine("m1"), what);
    kill(*world_.find_machine("m2"), what);
    if (what == "scale") {
      send("PUT", "/v2/apps/long?force=true", R"({"instances":0})");
      send("PUT", "/v2/apps/long?force=true", R"({"instances":1})");
    }
  }

  void repair() {
    draw({"repair"});
    world_.network().heal_all();
    for (const auto& [name, roles] : roles_) {
      SimMachine& machine = *world_.find_machine(name);
      delay_renewals(machine, Duration());
      if (!machine.powered()) {
        machine.power_on();
      }
      for (const auto& process : machine.processes()) {
        if (process->alive() && process->paused()) {
          process->resume();
        }
      }
    }
  }

  PlantedBug planted_;
  std::map<std::string, std::vector<std::string>> roles_;  // by machine
  std::map<std::string, SimProcess*> writers_;
  std::map<std::string, std::uint64_t> tokens_;
  std::string story_;
  std::string violation_;
  SimProcess* user_ = nullptr;
  World world_;  // last: its processes end first
};

TEST(Leases, never_two_at_once) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the simulator has one thread
  const char* wanted = std::getenv("SYNOD_LEASE_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 6 : std::stoull(wanted);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    EXPECT_EQ(LeaseRun(seed).play(), "") << "seed " << seed;
  }
}

TEST(Leases, a_lease_of_15_seconds_moves_within_25) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    EXPECT_LT(LeaseRun(seed).time_to_move("short").millis(), 25'000) << "seed " << seed;
  }
}

TEST(Leases, an_expired_lease_is_no_crash) {
  const std::string apps = LeaseRun(1).apps_after_outage("short");
  EXPECT_NE(apps.find(R"("Ready")"), std::string::npos) << apps;
  EXPECT_EQ(apps.find("InstanceFailed"), std::string::npos) << apps;
}

TEST(Leases, planted_bugs_are_found) {
  for (const PlantedBug bug :
       {PlantedBug::lease_from_receipt, PlantedBug::lease_forgotten_at_restart}) {
    std::string found;
    for (std::uint64_t seed = 1; seed <= 50 && found.empty(); ++seed) {
      found = LeaseRun(seed, bug).play();
    }
    EXPECT_NE(found.find("runs twice"), std::string::npos)
        << static_cast<int>(bug) << ": " << found;
  }
}

}  // namespace
}  // namespace synod::sim
