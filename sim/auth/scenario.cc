#include "sim/auth/scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>

#include "orchestration/rights/plans.h"
#include "platform/access/token.h"
#include "sim/auth/checker.h"
#include "sim/auth/workload.h"
#include "sim/faults.h"
#include "sim/network.h"

namespace synod::sim::auth {
namespace {

constexpr int storms = 2;
// After a storm, until all sessions and connections have found each other again.
constexpr Duration aftermath = Duration::seconds(6);
constexpr Duration quiet_span = Duration::seconds(8);
constexpr std::size_t findings_max = 20;

// Turns rights on in the registry itself: masters refuse to without TLS, which is not simulated.
struct Founder {
  Founder(SimProcess& process, const std::vector<ports::Address>& coordinators,
          const std::string& token, bool* is_done)
      : client(process.main_lane(), process.network(), options_for(coordinators),
               [](zkclient::State) {}),
        keeper(process.main_lane(), client, "/mesos.rights", zkwire::open_acl(),
               [](const auto&) {}) {
    const std::int64_t now_ms = process.main_lane().wall().millis;
    keeper.start();
    keeper.change(rights::to_state(access::State::on, "admin", access::hash_of_token(token),
                                   now_ms + 30LL * 24 * 3600 * 1000, {{}, true, now_ms}),
                  [is_done](const Status& status) { *is_done = status.has_value(); });
  }
  static zkclient::ClientOptions options_for(const std::vector<ports::Address>& coordinators) {
    zkclient::ClientOptions options;
    for (const ports::Address& address : coordinators) {
      options.connect.servers.push_back({address.host, address.port});
    }
    return options;
  }

  zkclient::Client client;
  rights::Keeper keeper;
};

FaultOptions draw_storm(Prng& prng, std::int64_t gap_min_ms, std::int64_t gap_max_ms) {
  FaultOptions faults;
  faults.gap_max = Duration::millis(prng.between(gap_min_ms, gap_max_ms));
  faults.outage_max = Duration::millis(prng.between(2000, 12000));
  faults.isolate *= 2;    // what makes a server miss a revocation
  faults.take_turns = 0;  // it strikes again seconds later, perhaps in the calm
  faults.power_at_operation = faults.power_all = 0;
  return faults;
}

std::vector<ports::Address> addresses_of(const std::vector<SimMachine*>& machines,
                                         std::uint16_t port) {
  std::vector<ports::Address> addresses;
  addresses.reserve(machines.size());
  for (const SimMachine* machine : machines) {
    addresses.push_back({machine->address(), port});
  }
  return addresses;
}

class AuthRun {
 public:
  AuthRun(const coordination::ScenarioOptions& options, const resources::Starters& starters,
          PlantedTaskBug planted)
      : options_(options),
        starters_(starters),
        planted_(planted),
        world_(WorldOptions{.seed = options.seed,
                            .log_level = options.trace ? LogLevel::debug : LogLevel::info,
                            .trace = options.trace}),
        coordinators_(add_machines("n", 0, 3)),
        masters_(add_machines("m", 2, 3)),
        schedulers_(add_machines("s", 3, 2)),
        clients_(*add_machines("c", 4, 1).front()) {
    NetworkOptions& network = world_.network().options();
    network.counts_as_tls = true;
    network.latency_max = Duration::micros(world_.prng().between(100, 5000));
    network.give_up_max = Duration::seconds(world_.prng().between(2, 20));
    starters.programs(world_);
  }

  Verdict run() {
    Verdict verdict;
    if (start()) {
      calm();
      for (int i = 0; i < storms; ++i) {
        storm();
        calm();
      }
      verdict.findings = check(history_);
    }
    if (std::none_of(history_.calls.begin(), history_.calls.end(),
                     [](const Call& call) { return !call.events.empty(); })) {
      verdict.findings.emplace_back("liveness: no user ever got an event of their app");
    }
    verdict.findings.resize(std::min(verdict.findings.size(), findings_max));
    verdict.digest = world_.digest();
    verdict.events = world_.events();
    verdict.simulated = world_.now() - Instant();
    verdict.parameters =
        fmt::format("latency={}us", world_.network().options().latency_max.micros());
    verdict.summary = summary();
    if (!verdict.good() && options_.logs != nullptr) {
      world_.print_logs(*options_.logs);
    }
    return verdict;
  }

 private:
  std::vector<SimMachine*> add_machines(const char* prefix, int network, int count) {
    std::vector<SimMachine*> machines;
    for (int i = 1; i <= count; ++i) {
      MachineOptions machine;
      machine.name = fmt::format("{}{}", prefix, i);
      machine.address = fmt::format("10.0.{}.{}", network, i);
      machine.clock_offset =
          Duration::millis(world_.prng().between(0, clock_skew_max.millis() / 2));
      machine.clock_drift_ppm = world_.prng().between(-500, 500);
      machines.push_back(&world_.add_machine(machine));
    }
    return machines;
  }

  using Start = std::function<Program(SimProcess&, const ports::Address& listen)>;
  void add_role(const char* role, const std::vector<SimMachine*>& machines, std::uint16_t port,
                std::vector<SimMachine*> others, const FaultOptions& faults, const Start& start) {
    faults_.push_back(std::make_unique<Faults>(
        world_, machines, std::move(others), faults,
        [this, role, port, start](SimMachine& machine) -> SimProcess& {
          const ports::Address listen{machine.address(), port};
          history_.starts[to_string(listen)].push_back(world_.now());
          return machine.start(role,
                               [start, listen](SimProcess& self) { return start(self, listen); });
        }));
    faults_.back()->start_all();
  }

  // Servers are cut off from the coordinators and not from the clients: that is where they lag.
  bool start() {
    Prng& prng = world_.prng();
    const auto zk = addresses_of(coordinators_, 2181);
    add_role("coordinator", coordinators_, 2181, masters_, draw_storm(prng, 2000, 10000),
             [this](SimProcess& self, const ports::Address&) {
               coordination::ServerPlan plan;
               plan.id = self.machine().name()[1] - '0';
               plan.peers = addresses_of(coordinators_, 2888);
               return starters_.coordinator(self, plan);
             });
    const std::string token =
        access::token_of({prng.next(), prng.next(), prng.next(), prng.next()});
    SimProcess& founder = clients_.start("founder", [this, zk, token](SimProcess& self) {
      return std::make_shared<Founder>(self, zk, token, &rights_are_on_);
    });
    if (!world_.run_until(world_.now() + Duration::seconds(60),
                          [this] { return rights_are_on_; })) {
      return false;
    }
    founder.kill();
    add_role("master", masters_, 5050, coordinators_, draw_storm(prng, 500, 3000),
             [this, zk](SimProcess& self, const ports::Address& listen) {
               return starters_.master(self, {.name = self.machine().name(),
                                              .coordinators = zk,
                                              .listen = listen,
                                              .planted_task_bug = planted_});
             });
    add_role("services", schedulers_, 8080, coordinators_, draw_storm(prng, 1500, 6000),
             [this, zk](SimProcess& self, const ports::Address& listen) {
               return starters_.scheduler(
                   self, {.coordinators = zk, .listen = listen, .planted = planted_});
             });
    const WorkloadOptions workload{addresses_of(masters_, 5050), addresses_of(schedulers_, 8080),
                                   token};
    clients_.start("workload", [this, workload](SimProcess& self) {
      return std::make_shared<Workload>(self, workload, history_);
    });
    return true;
  }

  void storm() {
    const Instant end = world_.now() + Duration::millis(world_.prng().between(4000, 14000));
    for (const auto& faults : faults_) {
      faults->begin(end);
    }
    world_.run_until(end);
  }

  void calm() {
    for (const auto& faults : faults_) {
      faults->calm();
    }
    world_.run_for(aftermath);
    history_.quiet.push_back({world_.now(), world_.now() + quiet_span});
    world_.run_for(quiet_span);
  }

  std::string summary() const {
    const auto calls_with = [this](int low, int high) {
      return std::count_if(history_.calls.begin(), history_.calls.end(), [=](const Call& call) {
        return low <= call.status && call.status <= high;
      });
    };
    std::size_t events = 0;
    for (const Call& call : history_.calls) {
      events += call.events.size();
    }
    std::string text =
        fmt::format("{} users, {} locked out, {} calls, {} accepted, {} rejected, {} events,",
                    history_.users.size(),
                    std::count_if(history_.users.begin(), history_.users.end(),
                                  [](const User& user) { return user.ended != Instant::max(); }),
                    history_.calls.size(), calls_with(200, 299), calls_with(401, 404), events);
    for (const auto& faults : faults_) {
      for (const auto& [kind, count] : faults->counts()) {
        text += fmt::format(" {} {}", count, kind);
      }
      text += ";";
    }
    return text;
  }

  const coordination::ScenarioOptions& options_;
  const resources::Starters& starters_;
  const PlantedTaskBug planted_;
  History history_;  // before the world, whose programs write to it
  bool rights_are_on_ = false;
  World world_;
  const std::vector<SimMachine*> coordinators_;
  const std::vector<SimMachine*> masters_;
  const std::vector<SimMachine*> schedulers_;
  SimMachine& clients_;
  std::vector<std::unique_ptr<Faults>> faults_;  // one for each role
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options,
                     const resources::Starters& starters, PlantedTaskBug planted) {
  return AuthRun(options, starters, planted).run();
}

}  // namespace synod::sim::auth
