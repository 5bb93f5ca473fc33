// The files were written by test/system/volume_records.py, with the program of 0.7.0.
#include "orchestration/controllers/volumes/adoption.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "orchestration/controllers/volumes/backup_targets.h"
#include "orchestration/services/records/record_json.h"
#include "orchestration/services/records/volume_json.h"

namespace synod::services::volume_ops {
namespace {

using testing::UnorderedElementsAre;

class RecordsOf070 : public testing::Test {
 protected:
  static json::Value file(const std::string& name) {
    std::ifstream in("src/orchestration/controllers/volumes/testdata/release_0_7_0/" + name);
    return *json::parse(std::string(std::istreambuf_iterator<char>(in), {}));
  }

  RecordsOf070() {
    const json::Value stored = file("records.json");
    core::Lead lead{{}, "token", {}};
    for (const auto& [name, text] : stored.members()) {
      if (name != "@volumes") {
        lead.records.push_back(*record_from_json(std::string(text.as_string())));
      }
    }
    step(lead);
    Records records = *decode_records(Bytes(stored["@volumes"].as_string()));
    step(core::ChangeVolumes{{}, take_project_volumes(records)});
  }

  void step(const core::Event& event) {
    core::Effects effects;
    core_.step(event, effects);
    EXPECT_EQ(core_.check(), "");
  }

  void list_agents() {
    for (const json::Value& agent : agents_.items()) {
      volumes::Listed listed{
          {std::string(agent["id"].as_string()), std::string(agent["name"].as_string())}, 0, {}};
      for (const json::Value& one : agent["volumes"].items()) {
        const StoredVolume stored{.path = std::string(one["volume"].as_string()),
                                  .owner = std::string(one["owner"].as_string())};
        if (stored.path.starts_with(named_directory)) {
          listed.found.push_back(adopted(stored));
        }
      }
      step(core::ChangeVolumes{{}, {listed}});
    }
  }

  std::string agent_named(const std::string& id) const {
    const auto agent = std::ranges::find(
        agents_.items(), id, [](const json::Value& one) { return one["id"].as_string(); });
    return std::string((*agent)["name"].as_string());
  }

  std::vector<std::string> in_state(volumes::State state) const {
    std::vector<std::string> found;
    for (const auto& [key, one] : core_.volumes().all()) {
      if (one.state == state) {
        found.push_back((one.kind == volumes::Kind::named ? key.name : volume_kind_name(one.kind)) +
                        " on " + agent_named(key.node) + " of " + one.owner.name);
      }
    }
    return found;
  }

  const json::Value agents_ = file("agents.json");
  core::Core core_;
};

TEST_F(RecordsOf070, are_adopted_before_any_agent_answers) {
  EXPECT_THAT(in_state(volumes::State::unverified),
              UnorderedElementsAre("running on a1 of shop/twin", "running on a2 of shop/running",
                                   "stopped on a2 of shop/stopped", "blog_media on a2 of blog"));
}

TEST_F(RecordsOf070, the_agents_add_the_rest_once) {
  list_agents();
  EXPECT_THAT(in_state(volumes::State::current),
              UnorderedElementsAre("running on a1 of shop/twin", "running on a2 of shop/running",
                                   "stopped on a2 of shop/stopped", "blog_media on a2 of blog",
                                   "deleted on a2 of ", "anonymous on a2 of blog"));
  const auto before = core_.volumes().all();
  list_agents();
  EXPECT_TRUE(core_.volumes().all() == before);
}

TEST_F(RecordsOf070, two_apps_with_one_volume_name_keep_their_own) {
  list_agents();
  for (const auto& [name, agent] : {std::pair("shop/twin", "a1"), {"shop/running", "a2"}}) {
    const core::App& app = core_.apps().at(name).app;
    EXPECT_EQ(agent_named(core::bound_volume(core_, app, 1)->node.id), agent);
    EXPECT_THAT(core::volume_warnings(core_, app), testing::IsEmpty());
  }
}

TEST_F(RecordsOf070, every_volume_is_in_one_scheduled_backup) {
  list_agents();
  const json::Value targets = backup_targets({core_, {}, access::Pass::to_all(), {}, {}});
  std::vector<std::string> saved;
  for (const json::Value& target : targets.items()) {
    for (const json::Value& use : target["uses"].items()) {
      saved.push_back(
          std::string(target["target"].as_string()).append(" ").append(use["type"].as_string()));
    }
  }
  EXPECT_THAT(saved, UnorderedElementsAre("shop/twin named", "shop/running named",
                                          "shop/stopped named", "shop/reserved persistent",
                                          "deleted named", "blog named", "blog anonymous"));
}

TEST_F(RecordsOf070, a_backup_lists_its_own_volumes_and_agent_and_no_others) {
  list_agents();
  const Request request;
  const access::Pass pass = access::Pass::to_all();
  const Facts facts;
  const IsInProject is_in_project;
  const Situation all{core_, request, pass, facts, is_in_project};
  const json::Value targets = backup_targets(all);
  for (const json::Value& target : targets.items()) {
    Situation own = all;
    EXPECT_THAT(narrow_to_backups(std::string(target["name"].as_string()), &own),
                testing::Contains(std::string(target["uses"].items()[0]["agent_id"].as_string())));
    EXPECT_EQ(json::to_string(backup_targets(own)), json::to_string(json::Value::Array{target}));
  }
}

}  // namespace
}  // namespace synod::services::volume_ops
