#include "orchestration/controllers/volumes/core/restore_choice.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace synod::services::volume_ops {
namespace {

// Up to four apps on three nodes, one of which may be away. Each backup run copies some together.
RestoreQuestion drawn_question(unsigned seed) {
  std::mt19937 dice(seed);
  RestoreQuestion question{{}, dice() % 2 == 0, {}, {}, {}};
  const std::string away = std::to_string(dice() % 5);
  for (const std::string name : {"s/a", "s/b", "s/c", "t/d"}) {
    VolumeOwner& owner = question.owners[name] = {.has_persistent = dice() % 3 == 0,
                                                  .wanted = dice() % 4 == 0 ? 0 : 1};
    const std::string first = "v" + std::to_string(dice() % 5);
    const std::string second = "v" + std::to_string(dice() % 5);
    const bool writes_second = dice() % 2 == 0;
    for (std::size_t i = 1 + dice() % 2; i != 0; --i) {
      const std::string node = std::to_string(dice() % 3);
      owner.instances[std::to_string(i)] = {node, node == away, node == away};
      owner.mounted.insert({{node, first}, {node, second}});
      owner.written.insert({{node, first}, {node, writes_second ? second : first}});
    }
    if (dice() % 3 != 0) {
      question.names.push_back(name);
    }
  }
  for (const std::string run : {"2", "1"}) {
    for (const auto& [name, owner] : question.owners) {
      if (dice() % 8 != 0) {
        question.backups.push_back({name, "all", dice() % 8 == 0 ? run + name : run, run});
      }
    }
  }
  return question;
}

std::set<VolumeOnNode> data_of(const RestoreQuestion& question, const std::string& name,
                               const std::string& number) {
  const VolumeOwner& owner = question.owners.at(name);
  const std::string& node = owner.instances.at(number).node;
  std::set<VolumeOnNode> data = owner.written;
  std::erase_if(data, [&node](const VolumeOnNode& one) { return one.node != node; });
  if (owner.has_persistent) {
    data.insert({node, name + "." + number});
  }
  return data;
}

TEST(RestoreChoice, no_running_app_gets_data_of_two_moments_and_nothing_else_is_replaced) {
  int restored = 0;
  int refused = 0;
  for (unsigned seed = 0; seed < 1500; ++seed) {
    SCOPED_TRACE(seed);
    const RestoreQuestion question = drawn_question(seed);
    std::map<VolumeOnNode, std::string> moments;  // of what is replaced
    for (const RestoredGroup& group : choose_restore(question)) {
      (group.refusal.empty() ? restored : refused) += group.sites.empty() ? 0 : 1;
      for (const RestoredSite& site :
           group.refusal.empty() ? group.sites : std::vector<RestoredSite>()) {
        for (const RestoredInstance& one : site.instances) {
          EXPECT_TRUE(is_named_by(question.names, one.owner));
          EXPECT_TRUE(!question.only_lost ||
                      question.owners.at(one.owner).instances.at(one.number).is_lost);
          EXPECT_EQ(&question.backups[one.backup],
                    &*std::ranges::find(question.backups, one.owner, &SavedInstance::owner));
          for (const VolumeOnNode& volume : data_of(question, one.owner, one.number)) {
            moments.emplace(volume, question.backups[one.backup].copy);
          }
        }
      }
    }
    for (const auto& [name, owner] : question.owners) {
      for (const auto& [number, instance] : owner.instances) {
        std::set<std::string> seen;
        for (const VolumeOnNode& volume : data_of(question, name, number)) {
          seen.insert(moments.contains(volume) ? moments.at(volume) : "now");
        }
        EXPECT_TRUE(seen.size() == 1 || owner.wanted == 0) << name << "." << number;
      }
    }
  }
  EXPECT_TRUE(restored > 100 && refused > 100) << "the seeds test too little";
}

RestoreQuestion two_replicas_and_a_reader() {
  RestoreQuestion question;
  question.owners["db"] = {.instances = {{"1", {"a"}}, {"2", {"b"}}},
                           .written = {{"a", "rows"}, {"b", "rows"}},
                           .wanted = 2};
  question.owners["report"] = {.instances = {{"1", {"a"}}},
                               .written = {{"a", "charts"}},
                               .mounted = {{"a", "charts"}, {"a", "rows"}},
                               .wanted = 1};
  question.backups = {{"report", "all", "y"}, {"db", "all", "x"}};
  return question;
}

TEST(RestoreChoice, by_default_the_intact_replica_stays) {
  RestoreQuestion question = two_replicas_and_a_reader();
  question.names = {"db"};
  EXPECT_FALSE(has_lost_volumes(question));
  question.owners["db"].instances["2"] = {"b", true, true};
  EXPECT_TRUE(has_lost_volumes(question));
  const std::vector<RestoredGroup> groups = choose_restore(question);
  ASSERT_TRUE(groups.size() == 1 && groups[0].sites.size() == 1);
  EXPECT_EQ(groups[0].sites[0].instances, (std::vector<RestoredInstance>{{"db", "2", 1}}));
  EXPECT_TRUE(groups[0].whole.empty());
}

TEST(RestoreChoice, a_copy_that_lacks_its_last_app_is_passed_over) {
  RestoreQuestion question = two_replicas_and_a_reader();
  question.only_lost = false;
  question.backups = {
      {"db", "all", "y", "", false}, {"report", "all", "x"}, {"db", "all", "x", "", false}};
  EXPECT_EQ(choose_restore(question).at(0).sites.at(0).instances.at(0).backup, 2U);
}

TEST(RestoreChoice, a_part_of_a_group_is_refused_with_the_names_of_all) {
  RestoreQuestion question = two_replicas_and_a_reader();
  question.names = {"db"};
  question.only_lost = false;
  EXPECT_EQ(choose_restore(question).at(0).refusal, "");
  question.owners["report"].written.insert({"a", "rows"});
  EXPECT_TRUE(choose_restore(question).at(0).refusal.contains("their group is db, report"));
}

}  // namespace
}  // namespace synod::services::volume_ops
