#include "sim/operations/scenario.h"

#include <fmt/format.h>

#include <list>

#include "sim/ensembles/judge.h"
#include "sim/network.h"
#include "sim/operations/checker.h"
#include "sim/operations/faults.h"
#include "sim/operations/user.h"
#include "sim/operations/volumes.h"
#include "sim/program/parts.h"

namespace synod::sim::stored_operations {
namespace {

constexpr Duration storm_span = Duration::seconds(12);
// A voter that has rebooted waits a minute for one that is lost.
constexpr Duration wait_max = Duration::seconds(240);
constexpr char ensemble_route[] = "/synod/v1/ensembles/zk";
constexpr char restored_origin[] = "restored\n";

enum class Command : std::uint8_t {
  drain,
  removal,
  move,
  restore,
  backup,
  restart,
  scale,
  stop,
  apply,
  promote,
  demote
};
constexpr std::array<const char*, 11> command_names = {"drain",  "removal", "move",  "restore",
                                                       "backup", "restart", "scale", "stop",
                                                       "apply",  "promote", "demote"};

std::string definition(const std::string& app, const std::string& more) {
  const char* volume = R"(,"container":{"type":"MESOS","volumes":[{"containerPath":"data",)"
                       R"("mode":"RW","persistent":{"size":16}}]})";
  return fmt::format(R"({{"id":"/{}","args":["/bin/{}"],"cpus":0.1,"mem":32,{}{}}})", app,
                     writer_program, more, app == "web" ? "" : volume);
}

std::string update_step(const std::string& app) {
  return R"({"kind":"app","objects":[)" + definition(app, R"("env":{"UPDATED":"1"})") + "]}";
}

class Run {
 public:
  explicit Run(const coordination::ScenarioOptions& options)
      : options_(options), world_(WorldOptions{.seed = options.seed, .trace = options.trace}) {
    world_.programs().add("synod", "coordinator", [this](SimProcess& self, Launch& launch) {
      return start_member(self, launch.spec.argv.back(), PlantedBug::none,
                          [this](SimProcess& member) { judge_.on_terminated(member); });
    });
    world_.network().set_tap([this](const SimNetwork::Tapped& sent) {
      if (sent.from.name() == "master" && sent.to.name() == "coordinator" &&
          checker_.on_sent(sent.connection, sent.bytes)) {
        faults_.on_master_writes();
      }
    });
    choose_commands();
  }
  ~Run() { world_.network().set_tap(nullptr); }

  Verdict run() {
    watch();
    if (set_up()) {
      storm();
      calm();
    }
    Verdict verdict;
    verdict.findings = judge_.findings().empty() ? checker_.findings() : judge_.findings();
    verdict.digest = world_.digest();
    verdict.events = world_.events();
    verdict.simulated = world_.now() - Instant();
    for (const Command command : commands_) {
      verdict.parameters += std::string(command_names.at(static_cast<std::size_t>(command))) + " ";
    }
    verdict.summary = outcomes();
    for (const auto& [kind, count] : faults_.counts()) {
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
  bool is_good() const { return checker_.findings().empty() && judge_.findings().empty(); }
  User& new_user(std::uint16_t port) { return users_.emplace_back(desk_, cluster_, port); }

  // `wrong` says what is not so yet; empty once all is.
  bool await(const std::function<std::string()>& wrong) {
    const Instant deadline = world_.now() + wait_max;
    for (std::string what = wrong(); is_good() && !what.empty(); what = wrong()) {
      if (world_.now() > deadline) {
        checker_.find("healing: " + what);
      }
      world_.run_for(Duration::millis(500));
    }
    return is_good();
  }

  json::Value ask(std::uint16_t port, const char* method, const std::string& path,
                  const std::string& body = "") {
    User& user = new_user(port);
    user.send(method, path, body);
    if (!world_.run_until(world_.now() + wait_max, [&] { return user.is_idle() || !is_good(); })) {
      checker_.find("healing: nobody answers " + path);
    }
    return user.answer();
  }

  // ---- before the storm

  // Chance alone would seldom draw the pairs that conflict.
  void choose_commands() {
    const std::uint64_t aim = prng().below(6);
    commands_ = aim < 2    ? std::set{Command::move, Command::removal}
                : aim == 2 ? std::set{Command::backup, Command::stop}
                           : std::set<Command>();
    for (const std::size_t count = 2 + prng().below(2); commands_.size() < count;) {
      commands_.insert(
          static_cast<Command>(prng().below(static_cast<std::size_t>(Command::promote))));
      if (commands_.contains(Command::stop)) {
        commands_.erase(Command::scale);  // a request that is repeated could overtake the other
      }
    }
    for (const Command extra : {Command::promote, Command::demote}) {
      if (prng().chance(1, 5)) {
        commands_.insert(extra);
      }
    }
    has_ensemble_ = commands_.contains(Command::restart) || prng().chance(1, 4);
  }

  bool set_up() {
    await([this] {
      const json::Value cluster = ask(master_port, "GET", "/synod/v1/cluster");
      for (const json::Value& agent : cluster["agents"].items()) {
        agents_[std::string(agent["name"].as_string())] = agent["id"].as_string();
      }
      return agents_.size() == cluster_.nodes().size() && checker_.node_records().is_managed
                 ? ""
                 : "the cluster does not start";
    });
    for (const auto& [app, count] : counts_) {
      ask(scheduler_port, "POST", "/v2/apps",
          definition(app, fmt::format(R"("instances":{})", count)));
    }
    if (has_ensemble_) {
      ask(scheduler_port, "PUT", ensemble_route, R"({"ensemble":{"members":3}})");
    }
    return await([this] { return unfinished() + wrong_counts(); });
  }

  // ---- the storm

  void storm() {
    // The removal of a node with data is refused at once, which tests little.
    std::string focus = any_node();
    for (int tries = 0; tries < 5 && running("db", focus) + running("kv", focus) != 0; ++tries) {
      focus = any_node();
    }
    storm_ends_ = world_.now() + storm_span;
    const std::int64_t spread_ms = prng().chance(1, 2) ? 30 : 2500;
    for (const Command command : commands_) {
      world_.after(Duration::millis(prng().between(0, spread_ms)), [this, command, focus] {
        begin(command, prng().chance(3, 4) ? focus : any_node());
      });
    }
    while (world_.now() < storm_ends_ && is_good()) {
      world_.run_for(Duration::seconds(1));
      if (prng().chance(1, 10)) {
        faults_.strike();
      }
    }
  }

  std::string any_node() {
    return cluster_.nodes()[prng().below(cluster_.nodes().size())].machine->name();
  }

  void begin(Command command, const std::string& node) {
    const std::string app = prng().chance(3, 4) ? "db" : "kv";
    const int number = app == "db" && prng().chance(1, 2) ? 2 : 1;
    const std::string instance = fmt::format("{}.{}", app, number);
    User& user = new_user(
        command <= Command::removal || command >= Command::promote ? master_port : scheduler_port);
    switch (command) {
      case Command::drain:
      case Command::removal:
        return user.send("POST", "/synod/v1/drains",
                         fmt::format(R"({{"agent_id":"{}","remove":{}}})", agents_.at(node),
                                     command == Command::removal));
      case Command::move: return user.move(app, number, agents_.at(node));
      case Command::restore:
        return user.restore(app, number, restored_origin, options_.seed % 2 == 1);
      case Command::backup:
        return user.back_up(
            app, number,
            [this, before = volumes_.acknowledged(instance, first_origin)](const Bytes& copy) {
              if (!copy.starts_with(before) && !copy.starts_with(restored_origin)) {
                checker_.find("V1: a backup lacks acknowledged writes");
              }
            });
      case Command::restart:
        return user.send("POST", std::string(ensemble_route) + "?restart=true");
      case Command::scale: return scale(user, app, prng().chance(1, 2) ? 1 : 3);
      case Command::apply:
        return user.send("POST", "/synod/v1/applies",
                         fmt::format(R"({{"steps":[{},{},{}]}})", update_step("db"),
                                     update_step("web"), update_step("kv")));
      case Command::stop: return scale(user, app, 0);
      case Command::promote:
      case Command::demote:
        return user.send("POST", "/synod/v1/nodes",
                         fmt::format(R"({{"node":"{}","preference":"{}"}})", node,
                                     command == Command::promote ? "promoted" : "demoted"));
    }
  }

  void scale(User& user, const std::string& app, int count) {
    counts_[app] = count;
    user.send("PUT", "/v2/apps/" + app + "?force=true",
              fmt::format(R"({{"instances":{}}})", count));
  }

  // Faults follow stored steps closely.
  void watch() {
    checker_.look();
    if (++looks_ % 100 == 0) {
      checker_.check_cores();
    }
    const bool of_ensemble = has_ensemble_ && judge_.look();
    const auto [of_nodes, of_volumes] = checker_.take_changes();
    if (world_.now() < storm_ends_ && (of_nodes || of_volumes || of_ensemble) &&
        prng().chance(1, 3)) {
      const bool is_aimed = prng().chance(1, 2);
      world_.after(Duration::micros(prng().between(0, 3000)),
                   [this, is_aimed, at_master = of_nodes] {
                     !is_aimed   ? faults_.strike()
                     : at_master ? faults_.ambush_master()
                                 : faults_.kill_leader(scheduler_epoch);
                   });
    }
    world_.after(world_.now() < storm_ends_ ? Duration::millis(2) : ensembles::Judge::look_interval,
                 [this] { watch(); });
  }

  // ---- the calm

  void calm() {
    world_.run_until(faults_.ends_at(), [this] { return !is_good(); });
    // An update waits for the volumes on a drained node.
    if (!await([this] { return unfinished("apply"); })) {
      return;
    }
    for (const auto& [name, id] : agents_) {
      ask(master_port, "POST", "/api/v1",
          R"({"type":"REACTIVATE_AGENT","reactivate_agent":{"agent_id":{"value":")" + id + "\"}}}");
    }
    const auto ended = checker_.volume_records().operations;
    for (const auto& [id, operation] : ended) {
      if (operation.is_half_done) {  // synod start
        ask(scheduler_port, "DELETE", "/v2/queue/" + operation.target + "/delay?exited=true");
      }
    }
    await([this] { return unfinished() + wrong_counts(); });
    // A later command wins over an apply, which tells its user so.
    const json::Value applies = ask(scheduler_port, "GET", "/synod/v1/applies");
    if ((commands_.contains(Command::scale) || commands_.contains(Command::stop)) &&
        std::ranges::any_of(applies["applies"].items(), [](const json::Value& one) {
          return one["state"].as_string() == "superseded";
        })) {
      begin(Command::apply, "");
    }
    await([this] { return unfinished() + wrong_counts() + outdated(); });
    cluster_.shorten_replacement();
    await([this] { return misplaced_voter(); });
    std::set<std::pair<services::volume_ops::Kind, std::string>> kinds;
    for (const auto& [id, operation] : ended) {
      if (!kinds.emplace(operation.kind, operation.restore.undoes).second) {
        checker_.find("a repeated request has begun a second operation");
      }
    }
    // Every instance that has ever written shows its data.
    for (const char* app : {"db", "kv"}) {
      scale(new_user(scheduler_port), app, 3);
    }
    await([this] { return unfinished() + wrong_counts(); });
    world_.run_for(Duration::millis(100));
    check_restored(ended);
  }

  // After an undo, V1 also demands every write from before the restore.
  void check_restored(const std::map<std::string, services::volume_ops::Operation>& ended) {
    std::map<std::string, std::string> origins;  // by instance; empty: either
    for (const bool of_undo : {false, true}) {
      for (const auto& [id, one] : ended) {
        if (one.kind == services::volume_ops::Kind::restore && !one.parts.empty() &&
            one.restore.undoes.empty() != of_undo && (!one.failure || one.is_half_done)) {
          origins[one.parts.front().mounted_by] = one.failure ? ""
                                                  : of_undo   ? first_origin
                                                              : restored_origin;
        }
      }
    }
    for (const auto& [instance, origin] : origins) {
      if (!origin.empty() && volumes_.origin_of(instance) != origin) {
        checker_.find("V1: " + instance + " lacks the data that was restored, or set aside");
      }
    }
  }

  std::string unfinished(std::string_view except = "") {
    if (!std::ranges::all_of(users_, &User::is_idle)) {
      return "a user gets no answer; ";
    }
    const json::Value listed = ask(master_port, "GET", "/synod/v1/operations");
    for (const json::Value& one : listed["operations"].items()) {
      if (one["state"].as_string() == "running" && one["kind"].as_string() != except) {
        return "an operation does not end: " + json::to_string(one);
      }
    }
    if (has_ensemble_ &&
        ask(scheduler_port, "GET", ensemble_route)["state"].as_string() != "Healthy") {
      return "the ensemble is not healthy; ";
    }
    return !listed["complete"].as_bool() ? "the operations are not known; "
           : !checker_.grants().empty()
               ? checker_.grants().front().claim.title + " keeps its locks; "
           : checker_.voters().size() != 3 ? "the control plane does not have three voters; "
                                           : "";
  }

  std::int64_t running(const std::string& app, const std::string& node = "") const {
    return std::ranges::count_if(cluster_.processes(writer_program), [&](SimProcess* one) {
      return one->env["MESOS_TASK_ID"].starts_with(app + ".") &&
             (node.empty() || one->machine().name() == node);
    });
  }

  std::string misplaced_voter() {
    const auto& records = checker_.node_records().nodes;
    std::map<bool, std::vector<std::pair<nodes::Preference, std::string>>> by_vote;
    std::map<std::string, int> in_zone;
    for (const Cluster::Node& node : cluster_.nodes()) {
      if (const auto record = records.find(node.machine->address()); record != records.end()) {
        by_vote[node.number != 0].emplace_back(record->second.preference, node.zone());
        in_zone[node.zone()] += node.number != 0 ? 1 : 0;
      }
    }
    for (const auto& [of_voter, from] : by_vote[true]) {
      for (const auto& [of_spare, to] : by_vote[false]) {
        if (std::pair(of_spare, in_zone[to] + 1) < std::pair(of_voter, in_zone[from])) {
          return fmt::format("a voter stays in zone {}, though a spare in {} is better", from, to);
        }
      }
    }
    return by_vote[true].size() == 3 ? "" : "a move of a voter does not end";
  }

  std::string wrong_counts() const {
    for (const auto& [app, count] : counts_) {
      if (running(app) != count) {
        return fmt::format("{} runs {} instances, and its user asked for {}", app, running(app),
                           count);
      }
    }
    return "";
  }

  std::string outdated() {
    for (SimProcess* task : cluster_.processes(writer_program)) {
      if (commands_.contains(Command::apply) && !task->env.contains("UPDATED")) {
        return task->env["MESOS_TASK_ID"] + " was not updated: " +
               json::to_string(ask(scheduler_port, "GET", "/synod/v1/applies"));
      }
    }
    return "";
  }

  std::string outcomes() {
    std::string text =
        fmt::format("{} writes, {} nodes removed, {} changes of voters,", volumes_.writes(),
                    std::ranges::count(cluster_.nodes(), true, &Cluster::Node::is_removed),
                    checker_.voter_changes());
    for (const auto& [id, one] : checker_.volume_records().operations) {
      text += one.is_half_done             ? " half done,"
              : one.failure                ? " failed,"
              : one.restore.undoes.empty() ? " succeeded,"
                                           : " undone,";
    }
    return text;
  }

  const coordination::ScenarioOptions& options_;
  World world_;
  Cluster cluster_{world_, options_.planted};
  Checker checker_{world_, cluster_};
  ensembles::Judge judge_{world_, std::bind_front(&Cluster::processes, &cluster_)};
  Volumes volumes_{
      world_,
      {std::bind_front(&Checker::find, &checker_), std::bind_front(&Checker::on_start, &checker_),
       std::bind_front(&Checker::on_commit, &checker_)}};
  Faults faults_{world_, cluster_};
  SimProcess& desk_ = cluster_.clients().start("users", [](SimProcess&) { return Program(); });
  std::list<User> users_;
  std::set<Command> commands_;
  bool has_ensemble_ = false;
  std::map<std::string, std::string> agents_;                            // ids, by machine
  std::map<std::string, int> counts_{{"db", 2}, {"kv", 1}, {"web", 2}};  // as last asked for
  Instant storm_ends_;
  std::uint64_t looks_ = 0;
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options) { return Run(options).run(); }

}  // namespace synod::sim::stored_operations
