#include "sim/ensembles/scenario.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "platform/json/value.h"
#include "sim/ensembles/clients.h"
#include "sim/ensembles/judge.h"
#include "sim/ensembles/room.h"
#include "sim/network.h"
#include "sim/program/parts.h"

namespace synod::sim::ensembles {
namespace {

constexpr Duration storm_span = Duration::seconds(40);
// A voter that has rebooted waits a minute for one that is lost.
constexpr Duration calm_span_max = Duration::seconds(240);
constexpr char ensemble_route[] = "/synod/v1/ensembles/zk";
constexpr char ensemble_definition[] = R"({"ensemble":{"members":3,"replaceAfterSeconds":6}})";

class EnsembleRun {
 public:
  EnsembleRun(const coordination::ScenarioOptions& options, services::ensembles::PlantedBug planted)
      : options_(options),
        world_(WorldOptions{.seed = options.seed, .trace = options.trace}),
        room_(world_, options.planted, planted,
              [this](SimProcess& member) { judge_.on_terminated(member); }),
        judge_(world_, std::bind_front(&Room::processes, &room_)) {}

  Verdict run() {
    start_clients();
    watch();
    storm();
    Verdict verdict;
    if (const std::string wrong = judge_.findings().empty() ? calm() : ""; !wrong.empty()) {
      verdict.findings.push_back(wrong);
    }
    verdict.findings.insert(verdict.findings.begin(), judge_.findings().begin(),
                            judge_.findings().end());
    verdict.digest = world_.digest();
    verdict.events = world_.events();
    verdict.simulated = world_.now() - Instant();
    verdict.summary = fmt::format("{} writes, {};", writer_->acknowledged(), judge_.summary());
    for (const auto& [kind, count] : counts_) {
      verdict.strikes += count;
      verdict.summary += fmt::format(" {} {}", count, kind);
    }
    if (!verdict.good() && options_.logs != nullptr) {
      world_.print_logs(*options_.logs);
    }
    return verdict;
  }

 private:
  Prng& prng() { return world_.prng(); }
  Duration millis(std::int64_t low, std::int64_t high) {
    return Duration::millis(prng().between(low, high));
  }
  bool is_storm() const { return world_.now() < storm_ends_; }

  // ---- clients

  void start_clients() {
    room_.clients().start("writer", [this](SimProcess& self) {
      auto writer = std::make_shared<Writer>(
          self, [this] { return servers(); }, [this] { on_acknowledged(); });
      writer_ = writer.get();
      return writer;
    });
    room_.clients().start("operator", [this](SimProcess& self) {
      auto user = std::make_shared<Operator>(self, room_.addresses(8080));
      operator_ = user.get();
      return user;
    });
    world_.run_for(Duration::seconds(1));
  }

  std::vector<ports::HostPort> servers() const {
    std::vector<ports::HostPort> all;
    if (const auto& record = judge_.record()) {
      for (const auto& member : record->members) {
        if (member.is_placed()) {
          all.push_back({member.site.address, member.site.client_port});
        }
      }
    }
    return all;
  }

  void create() { operator_->send("PUT", ensemble_route, ensemble_definition); }

  void change() {
    const auto& record = judge_.record();
    const std::uint64_t kind = prng().below(5);
    if (!record || record->removed || record->members.empty()) {
      create();
    } else if (kind < 3) {
      operator_->send("POST", std::string(ensemble_route) + "?restart=true");
    } else if (kind == 3) {
      operator_->send(
          "PATCH", ensemble_route,
          fmt::format(R"({{"ensemble":{{"members":{}}}}})", record->spec.members == 3 ? 5 : 3));
    } else {
      const auto& member = record->members[prng().below(record->members.size())];
      operator_->send("POST", "/synod/v1/leave", R"({"agent_id":")" + member.site.agent_id + "\"}");
    }
  }

  // ---- faults

  void watch() {
    if (judge_.look() && is_storm() && prng().chance(1, 4)) {
      world_.after(Duration::micros(prng().between(0, 8000)), [this] { strike(); });
    }
    world_.after(Judge::look_interval, [this] { watch(); });
  }

  void on_acknowledged() {
    if (is_storm() && prng().chance(1, 300)) {
      world_.after(Duration(), [this] { cut_all_power(); });
    }
  }

  void storm() {
    storm_ends_ = world_.now() + storm_span;
    create();
    while (is_storm() && judge_.findings().empty()) {
      world_.run_for(millis(500, 3000));
      if (operator_->is_idle() && prng().chance(2, 3)) {
        change();
      }
      if (prng().chance(1, 8)) {
        strike();
      }
    }
  }

  void strike() {
    judge_.look();
    SimMachine& machine = *room_.machines()[prng().below(room_.machines().size())];
    switch (is_storm() ? prng().below(12) : UINT64_MAX) {
      case 0: return kill(member_process, false);
      case 1: return kill(member_process, true);
      case 2: return kill("agent", false);
      case 3: return kill("master", true);
      case 4: return kill("services", true);
      case 5: return kill("coordinator", false);
      case 6: return partition(machine);
      case 7: return prng().chance(1, 3) ? cut_all_power() : lose(machine);
      case 8: return cut_power(machine, millis(500, 9000), "reboot");
      case 9:
      case 10:
      case 11: return hold_down(machine);
      default: return;
    }
  }

  void count(const std::string& kind) {
    world_.note("strike: " + kind);
    ++counts_[kind];
  }

  void kill(const std::string& name, bool all) {
    const std::vector<SimProcess*> alive = room_.processes(name);
    const std::uint64_t one = prng().below(std::max<std::size_t>(alive.size(), 1));
    count((all ? "kill_all_" : "kill_") + name);
    for (std::size_t i = 0; i < alive.size(); ++i) {
      if (all || i == one) {
        alive[i]->kill();
      }
    }
  }

  // Its server stays away for a while, and the scheduler runs on.
  void hold_down(SimMachine& machine) {
    count("hold_down");
    for (const char* name : {"agent", member_process, "coordinator"}) {
      for (SimProcess* process : room_.processes(name)) {
        if (&process->machine() == &machine) {
          process->kill();
        }
      }
    }
    if (&machine != lost_) {
      room_.keep_down(machine, world_.now() + millis(1000, 4000));
    }
  }

  void partition(const SimMachine& machine) {
    count("partition");
    const SimMachine* with = room_.machines()[prng().below(room_.machines().size())];
    for (const SimMachine* other : room_.machines()) {
      if (other != &machine && other != with) {
        world_.network().cut_both(machine.name(), other->name());
        world_.network().cut_both(with->name(), other->name());
      }
    }
    world_.after(millis(1000, 9000), [this] { world_.network().heal_all(); });
  }

  void cut_power(SimMachine& machine, Duration span, const std::string& kind) {
    if (!kind.empty()) {
      count(kind);
    }
    if (machine.powered()) {
      machine.power_off();
      room_.keep_down(machine, world_.now() + span);
    }
  }

  void cut_all_power() {
    judge_.look();
    count("reboot_all");
    for (SimMachine* machine : room_.machines()) {
      cut_power(*machine, millis(200, 2000), "");
    }
  }

  // Once, and only where all founders have met: they wait for each other.
  void lose(SimMachine& machine) {
    if (lost_ == nullptr && machine.powered() && judge_.record() && judge_.record()->founded) {
      lost_ = &machine;
      cut_power(machine, Duration::seconds(100'000), "machine_lost");
    }
  }

  // ---- the judgement

  json::Value answer(Instant deadline) {
    world_.run_until(deadline, [this] { return operator_->is_idle(); });
    return json::parse(operator_->body()).value_or({});
  }

  // What is wrong in the end; "" if nothing is.
  std::string calm() {
    const Instant deadline = world_.now() + calm_span_max;
    answer(deadline);
    json::Value now;
    bool is_settled = false;
    for (bool is_asked = false; !is_settled && world_.now() < deadline;) {
      if (!is_asked) {
        create();  // three members
        answer(deadline);
        is_asked = operator_->status() / 100 == 2;
      }
      world_.run_for(Duration::seconds(1));
      if (operator_->is_idle()) {
        operator_->send("GET", ensemble_route);
        now = answer(deadline);
      }
      is_settled = is_asked && now["state"].as_string() == "Healthy" && has_three_members();
    }
    if (!is_settled) {
      return fmt::format("healing: it stays {}: {}", now["state"].as_string(),
                         now["message"].as_string());
    }
    writer_->finish();
    world_.run_until(world_.now() + calm_span_max, [this] { return writer_->lost().has_value(); });
    const auto& lost = writer_->lost();
    return !lost           ? "healing: the ensemble does not answer"
           : lost->empty() ? ""
                           : fmt::format("durability: {} acknowledged writes are lost, such as {}",
                                         lost->size(), lost->front());
  }

  bool has_three_members() const {
    const auto& record = judge_.record();
    return record && judge_.voters().size() == 3 &&
           std::ranges::count_if(record->members, [this](const auto& member) {
             return judge_.voters().contains(member.id) &&
                    (lost_ == nullptr || member.site.address != lost_->address());
           }) == 3;
  }

  const coordination::ScenarioOptions& options_;
  World world_;
  Room room_;
  Judge judge_;
  Writer* writer_ = nullptr;  // their processes own them
  Operator* operator_ = nullptr;
  Instant storm_ends_;
  const SimMachine* lost_ = nullptr;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options,
                     services::ensembles::PlantedBug planted) {
  return EnsembleRun(options, planted).run();
}

}  // namespace synod::sim::ensembles
