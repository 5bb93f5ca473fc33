// Whatever crashes: an app whose instances keep failing is never reported healthy, and every
// deployment reaches a final state, which never changes, or says what it waits for.
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sim/network.h"
#include "sim/program/changer.h"
#include "sim/program/parts.h"
#include "sim/resources/cluster.h"
#include "sim/resources/page_reader.h"
#include "sim/resources/witness.h"

namespace synod::sim {
namespace {

class StatusStorm {
 public:
  explicit StatusStorm(std::uint64_t seed)
      : prng_(seed), parameters_(parameters_of(seed)), world_(options_of(seed)) {
    world_.network().options() = parameters_.network;
    starters_.programs(world_);
    cluster_ = std::make_unique<resources::Cluster>(world_, parameters_, starters_,
                                                    PlantedBug::none, PlantedTaskBug::none);
    apps_ = start_reader("/synod/v1/services");
    deployments_ = start_reader("/synod/v1/deployments");
  }

  void run() {
    put("web", "sleep 100000; exit 0", "");
    put("loop", "sleep 2; exit 3", "");
    ASSERT_TRUE(watch([this] { return state_of("web") == "Healthy" && has_looped_; }));
    const bool reverts = prng_.chance(1, 2);
    put("web", "sleep 1; exit 3",
        std::string(R"("progressDeadlineSeconds":8,"autoRevert":)") + (reverts ? "true" : "false"));
    const Instant calm = world_.now() + parameters_.storm;
    cluster_->begin_faults(calm);
    watch([&] { return world_.now() >= calm; });
    cluster_->calm();
    const std::string outcome = reverts ? "rolled_back" : "failed";
    EXPECT_TRUE(watch([&] { return unfinished_ == 0 && outcomes_[outcome] != 0; }))
        << "no deployment is " << outcome << ", or " << unfinished_ << " have not ended";
    EXPECT_TRUE(watch([&] { return (state_of("web") == "Healthy") == reverts; }))
        << state_of("web");
  }

 private:
  static resources::Parameters parameters_of(std::uint64_t seed) {
    resources::Parameters parameters;
    for (Prng prng(seed); parameters.apps == 0 || parameters.machine_is_lost;) {
      parameters = resources::draw_parameters(prng.fork());
    }
    return parameters;
  }
  static WorldOptions options_of(std::uint64_t seed) {
    WorldOptions options;
    options.seed = seed;
    return options;
  }

  SimProcess* start_reader(const std::string& path) {
    return &cluster_->clients().start("reader", [this, path](SimProcess& self) {
      return std::make_shared<resources::PageReader>(self, cluster_->scheduler_addresses(), path);
    });
  }
  static const json::Value& page_of(SimProcess* process) {
    static const json::Value none;
    const auto* reader = process->program<resources::PageReader>();
    if (reader == nullptr) {
      return none;
    }
    const auto& page = reader->page();
    return page ? *page : none;
  }

  void put(const std::string& app, const std::string& command, const std::string& strategy) {
    const std::string body = R"({"cmd":")" + command +
                             R"(","cpus":0.1,"mem":32,"instances":2,"maxLaunchDelaySeconds":2,)" +
                             R"("upgradeStrategy":{)" + strategy + "}}";
    SimProcess& user = cluster_->clients().start("user", [this, app, body](SimProcess& self) {
      return std::make_shared<Changer>(self, cluster_->scheduler_addresses(), app, body);
    });
    EXPECT_TRUE(watch(
        [&user] { return user.program<Changer>() != nullptr && user.program<Changer>()->done(); }));
  }

  const json::Value& status_of(const std::string& name) const {
    for (const json::Value& app : page_of(apps_)["apps"].items()) {
      if (app["name"].as_string() == name) {
        return app["status"];
      }
    }
    return page_of(apps_)["none"];
  }
  std::string state_of(const std::string& name) const {
    return std::string(status_of(name)["state"].as_string());
  }

  // Judges every sample until the condition holds; false if it does not within three minutes.
  bool watch(const std::function<bool()>& condition) {
    const Instant deadline = world_.now() + Duration::seconds(180);
    do {
      world_.run_for(Duration::millis(200));
      judge();
    } while (!condition() && world_.now() < deadline && !testing::Test::HasFailure());
    return condition();
  }

  void judge() {
    has_looped_ = has_looped_ || status_of("loop")["reason"].as_string() == "CrashLoop";
    EXPECT_FALSE(has_looped_ && state_of("loop") == "Healthy") << world_.now().millis() << " ms";
    unfinished_ = 0;
    outcomes_.clear();
    for (const json::Value& deployment : page_of(deployments_)["deployments"].items()) {
      const std::string id(deployment["id"].as_string());
      const std::string state(deployment["state"].as_string());
      EXPECT_NE(deployment["reason"].as_string(), "") << id;
      EXPECT_NE(deployment["message"].as_string(), "") << id;
      ++outcomes_[state];
      if (state == "running") {
        ++unfinished_;  // also again, if a leader died before it had stored the outcome
      } else {
        EXPECT_EQ(final_.try_emplace(id, state).first->second, state) << id;
      }
    }
  }

  Prng prng_;
  resources::Parameters parameters_;
  resources::Starters starters_{start_coordinator, start_master, start_agent, start_scheduler,
                                register_programs};
  World world_;
  std::unique_ptr<resources::Cluster> cluster_;
  SimProcess* apps_ = nullptr;
  SimProcess* deployments_ = nullptr;
  bool has_looped_ = false;
  int unfinished_ = 0;
  std::map<std::string, int> outcomes_;       // how many have each state
  std::map<std::string, std::string> final_;  // by deployment
};

TEST(AppStatus, is_truthful_whatever_crashes) {
  for (std::uint64_t seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    StatusStorm(seed).run();
  }
}

}  // namespace
}  // namespace synod::sim
