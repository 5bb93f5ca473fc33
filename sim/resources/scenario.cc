#include "sim/resources/scenario.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "sim/network.h"
#include "sim/resources/app_judge.h"
#include "sim/resources/app_user.h"
#include "sim/resources/cluster.h"
#include "sim/resources/framework.h"
#include "sim/resources/meddler.h"
#include "sim/resources/page_reader.h"
#include "sim/resources/parameters.h"
#include "sim/resources/strikes.h"
#include "sim/resources/wire_check.h"
#include "sim/resources/witness.h"
#include "sim/world.h"

namespace synod::sim::resources {
namespace {

constexpr Duration ready_max = Duration::seconds(60);
constexpr Duration recovery_max = Duration::seconds(120);
// What was told or right last may still change.
constexpr Duration afterthoughts = Duration::seconds(10);
// Between looks at whether all is right, which cost more than an event does.
constexpr Duration look_interval = Duration::millis(250);
constexpr std::size_t findings_max = 20;

WorldOptions world_options(const coordination::ScenarioOptions& options) {
  WorldOptions result;
  result.seed = options.seed;
  result.trace = options.trace;
  result.log_level = options.trace != nullptr ? LogLevel::debug : LogLevel::info;
  return result;
}

std::string joined(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) {
    text += (text.empty() ? "" : "; ") + line;
  }
  return text;
}

class Run {
 public:
  Run(const coordination::ScenarioOptions& options, const Starters& starters,
      PlantedTaskBug planted)
      : options_(options),
        parameters_(draw_parameters(Prng(options.seed).fork())),
        world_(world_options(options)),
        witness_(world_, FrameworkOptions{}.agent_total) {
    world_.network().set_tap([this](const SimNetwork::Tapped& tapped) { wire_.see(tapped); });
    world_.network().options() = parameters_.network;
    world_.note(show(parameters_));
    starters.programs(world_);
    cluster_ = std::make_unique<Cluster>(world_, parameters_, starters, options.planted, planted);
  }

  Verdict run() {
    start_clients();
    if (prepare()) {
      storm();
      settle();
      judge_all();
    }
    Verdict verdict;
    verdict.findings = findings_;
    verdict.digest = world_.digest();
    verdict.events = world_.events();
    verdict.simulated = world_.now() - Instant();
    verdict.parameters = show(parameters_);
    verdict.summary = summary();
    if (!verdict.good() && options_.logs != nullptr) {
      world_.print_logs(*options_.logs);
    }
    return verdict;
  }

 private:
  template <typename Client, typename... Options>
  Client* start(const char* name, const Options&... options) {
    SimProcess& process = cluster_->clients().start(name, [options...](SimProcess& self) {
      return std::make_shared<Client>(self, options...);
    });
    world_.run_until(world_.now() + Duration::seconds(1),
                     [&process] { return process.program<Client>() != nullptr; });
    return process.program<Client>();
  }

  void start_clients() {
    FrameworkOptions framework;
    framework.masters = cluster_->master_addresses();
    framework.tasks = parameters_.tasks;
    framework.running = [this](const std::string& hostname) { return witness_.running(hostname); };
    if (parameters_.machine_is_lost) {
      framework.avoided = cluster_->lost_machine().name();
    }
    framework_ = start<Framework>("framework", framework);
    coordination::ClientOptions client;
    client.servers = cluster_->coordinator_addresses();
    client.session_timeout_ms = 6000;
    meddler_ = start<Meddler>("meddler", client);
    auditor_ = start<Auditor>("auditor", client, cluster_->master_addresses());
    strikes_ = std::make_unique<Strikes>(world_, parameters_, *cluster_, *meddler_);
    if (parameters_.apps > 0) {
      user_ = start<AppUser>(
          "user", AppUserOptions{cluster_->scheduler_addresses(), parameters_.apps,
                                 !parameters_.machine_is_lost && parameters_.deletions == 0});
    }
  }

  bool prepare() {
    const bool ready =
        world_.run_until(world_.now() + ready_max, [this] { return !witness_.runs().empty(); });
    if (!ready) {
      findings_.push_back("liveness: no task ran within 60 s of a quiet start: " + waits_for());
    }
    return ready;
  }

  void storm() {
    const Instant end = world_.now() + parameters_.storm;
    cluster_->begin_faults(end);
    if (parameters_.deletions != 0) {
      auditor_->expect_deletions();
    }
    strikes_->plan();
    world_.run_until(end);
    cluster_->calm();
  }

  std::string waits_for() const {
    std::string text = framework_->waits_for();
    if (user_ != nullptr) {
      text += "; " + user_->waits_for() + "; " +
              joined(compare_wanted(witness_.runs(), user_->wishes()));
    }
    return text;
  }

  bool is_settled() const {
    return framework_->done() && (user_ == nullptr || (user_->done() && is_as_wanted()));
  }
  bool is_as_wanted() const { return compare_wanted(witness_.runs(), user_->wishes()).empty(); }

  void settle() {
    framework_->finish();
    if (user_ != nullptr) {
      world_.run_for(Duration::seconds(3));  // what is still on its way arrives
      user_->finish();
    }
    const Instant deadline = world_.now() + recovery_max;
    Instant retry_at = world_.now() + Duration::seconds(10);
    while (!is_settled() && world_.now() < deadline) {
      if (user_ != nullptr && user_->done() && world_.now() >= retry_at) {
        user_->finish();  // what never restarts has failed if its agent was given up meanwhile
        retry_at = world_.now() + Duration::seconds(10);
      }
      world_.run_for(look_interval);
    }
    if (!is_settled()) {
      findings_.push_back("liveness: not all is right 120 s after the last fault: " + waits_for());
      return;
    }
    world_.run_for(afterthoughts);
    if (strikes_->emptied_at()) {
      world_.run_until(*strikes_->emptied_at() + Auditor::heals_within + afterthoughts);
    }
    if (!is_settled()) {
      findings_.push_back("what was right is not any more: " + waits_for());
    }
    compare_lists();
  }

  // What masters and schedulers say in the end; a page may be a little older than what it is
  // compared with.
  void compare_lists() {
    const auto* state =
        start<PageReader>("reader", cluster_->master_addresses(), std::string("/state"));
    const auto* apps =
        user_ == nullptr
            ? nullptr
            : start<PageReader>("reader", cluster_->scheduler_addresses(), std::string("/v2/apps"));
    std::vector<std::string> wrong;
    const Instant deadline = world_.now() + afterthoughts;
    do {
      world_.run_for(look_interval);
      wrong.clear();
      if (!state->page() || (apps != nullptr && !apps->page())) {
        wrong.emplace_back("no master or scheduler answers");
        continue;
      }
      wrong = compare_listed(witness_.runs(), *state->page());
      if (apps != nullptr) {
        const auto more = compare_apps(witness_.runs(), user_->wishes(), *apps->page());
        wrong.insert(wrong.end(), more.begin(), more.end());
      }
    } while (!wrong.empty() && world_.now() < deadline);
    findings_.insert(findings_.end(), wrong.begin(), wrong.end());
  }

  void judge_all() {
    std::vector<std::vector<std::string>> all = {judge(witness_, framework_->tasks()),
                                                 framework_->complaints(), wire_.complaints(),
                                                 auditor_->complaints()};
    if (user_ != nullptr) {
      all.push_back(judge_identities(witness_.runs(), user_->wishes()));
    }
    // Whoever was given up, or forgotten with the registry, was replaced: one of both had to go.
    if (user_ != nullptr && !parameters_.agents_are_given_up() && !strikes_->emptied_at()) {
      all.push_back(judge_ends(witness_.runs(), user_->wishes()));
    }
    for (const std::vector<std::string>& found : all) {
      findings_.insert(findings_.end(), found.begin(), found.end());
    }
    if (findings_.size() > findings_max) {
      findings_.resize(findings_max);
    }
  }

  std::string summary() const {
    return fmt::format(
        "{} tasks, {} wishes, {} ran, {} subscriptions, {} calls of agents, {} audits,{}",
        framework_->tasks().size(), user_ == nullptr ? 0 : user_->wishes().size(),
        witness_.runs().size(), framework_->subscriptions(), wire_.calls(), auditor_->audits(),
        cluster_->counts());
  }

  const coordination::ScenarioOptions& options_;
  Parameters parameters_;
  std::vector<std::string> findings_;
  World world_;
  Witness witness_;
  WireCheck wire_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<Strikes> strikes_;
  // Programs of processes that live as long as the world.
  Framework* framework_ = nullptr;
  Meddler* meddler_ = nullptr;
  Auditor* auditor_ = nullptr;
  AppUser* user_ = nullptr;  // nullptr: there are no apps
};

}  // namespace

Verdict run_scenario(const coordination::ScenarioOptions& options, const Starters& starters,
                     PlantedTaskBug planted) {
  return Run(options, starters, planted).run();
}

}  // namespace synod::sim::resources
