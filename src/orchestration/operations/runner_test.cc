#include "orchestration/operations/runner.h"

#include <gtest/gtest.h>

#include "sim/machine.h"
#include "sim/world.h"

namespace synod::operations {
namespace {

constexpr Duration latency = Duration::millis(10);

struct MemoryStore final : VersionedStore {
  explicit MemoryStore(ports::Lane& own) : lane(own) {}

  void get(const std::string& name, std::function<void(Result<Record>)> done) override {
    lane.after(latency, [=, this] { done(records[name]); });
  }
  void put(Write write, std::function<void(Status)> done) override {
    lane.after(latency, [=, this] {
      Record& record = records[write.name];
      if (write.version != record.version) {
        return done(Error{ErrorCode::io, "BADVERSION"});
      }
      record = {write.data.value_or(""), record.version.value_or(-1) + 1};
      done(std::exchange(loses_answer, false) ? Error{ErrorCode::io, "CONNECTIONLOSS"} : Status());
    });
  }

  ports::Lane& lane;
  std::map<std::string, Record> records;
  bool loses_answer = false;
};

// One operation, with one lock and one action.
struct Toy final : Controller {
  Toy(const Host& host, const std::string& name, Lock lock)
      : claim{"op", name, {std::move(lock)}}, runner(host, name, *this) {}

  Decision decide(const std::string& /*subject*/, const Progress& /*progress*/) override {
    const auto run = [this](ports::Scope&, const Action::Done& done) {
      done(++attempts > failures ? Result<Bytes>(Bytes()) : Error{ErrorCode::io, "not yet"});
    };
    return {.store = write,
            .claims = {claim},
            .actions = {{"act", run, "op"}},
            .again = latency,
            .has_ended = ends};
  }
  std::vector<Summary> summaries() const override { return {}; }

  Claim claim;
  std::optional<Write> write;
  int attempts = 0;
  int failures = 0;
  bool ends = false;
  Runner runner;
};

class RunnerTest : public testing::Test {
 protected:
  std::unique_ptr<Toy> start(const std::string& name, const Lock& lock,
                             const std::vector<std::string>& subjects = {"subject"}) {
    auto toy = std::make_unique<Toy>(Host{lane_, store_, [this] { return leads_; }}, name, lock);
    lane_.post([this, subjects, &runner = toy->runner] { runner.lead(store_, subjects); });
    return toy;
  }
  void settle() { world_.run_for(Duration::seconds(10)); }

  sim::World world_{sim::WorldOptions()};
  ports::Lane& lane_ = world_.add_machine({})
                           .start("leader", [](sim::SimProcess&) { return sim::Program(); })
                           .main_lane();
  MemoryStore store_{lane_};
  bool leads_ = true;
};

TEST_F(RunnerTest, of_two_that_race_for_a_lock_one_waits_and_names_the_other) {
  const auto move = start("the move", shared_node_lock("a"));
  const auto removal = start("the removal", node_lock("a"));
  const auto backup = start("the backup", shared_node_lock("a"));
  settle();
  EXPECT_EQ(std::tuple(move->attempts, removal->attempts, backup->attempts), std::tuple(1, 0, 1));
  EXPECT_EQ(removal->runner.lock_wait("op"), "waiting for the move");
  move->ends = backup->ends = true;
  settle();
  EXPECT_EQ(removal->attempts, 1);
}

TEST_F(RunnerTest, a_new_leader_keeps_the_locks_of_its_operations_and_releases_orphans) {
  auto move = start("the move", node_lock("a"));
  settle();
  const auto removal = start("the removal", node_lock("a"));
  move = start("the move", node_lock("a"));
  settle();
  EXPECT_EQ(std::pair(move->attempts, removal->attempts), std::pair(1, 0));
  move = start("the move", node_lock("a"), {});
  settle();
  EXPECT_EQ(removal->attempts, 1);
}

TEST_F(RunnerTest, an_action_is_repeated_until_it_succeeds_and_a_lost_answer_costs_no_lock) {
  store_.loses_answer = true;
  const auto toy = start("toy", app_lock("db"));
  toy->failures = 3;
  settle();
  EXPECT_EQ(toy->attempts, 4);
}

TEST_F(RunnerTest, nothing_is_done_without_the_leadership_or_before_the_record_is_stored) {
  leads_ = false;
  const auto toy = start("toy", app_lock("db"));
  settle();
  EXPECT_TRUE(store_.records.empty());
  leads_ = true;
  toy->write = {"record", "next step", 7};
  settle();
  EXPECT_EQ(toy->attempts, 0);
  toy->write.reset();
  settle();
  EXPECT_EQ(toy->attempts, 1);
}

TEST_F(RunnerTest, locks_of_a_later_format_are_neither_ignored_nor_overwritten) {
  store_.records[locks_record] = {R"({"format":2})", 0};
  const auto toy = start("toy", app_lock("db"));
  settle();
  EXPECT_EQ(toy->attempts, 0);
  EXPECT_EQ(toy->runner.lock_wait("op"),
            "waiting for its locks: their record has an unknown format");
}

TEST(Locks, their_format_stays) {
  const Bytes text =
      R"({"format":1,"grants":[{"controller":"volumes","subject":"s","operation":"o",)"
      R"("title":"t","locks":[{"name":"node/a","shared":true}]}]})";
  const std::vector<Grant> grants = {{"volumes", "s", {"o", "t", {shared_node_lock("a")}}}};
  EXPECT_EQ(encode_grants(grants), text);
  EXPECT_EQ(decode_grants(text).value_or({}), grants);
}

}  // namespace
}  // namespace synod::operations
