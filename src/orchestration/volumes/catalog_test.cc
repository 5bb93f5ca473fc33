#include "orchestration/volumes/catalog.h"

#include <gtest/gtest.h>

#include "orchestration/volumes/binding.h"
#include "platform/base/prng.h"

namespace synod::volumes {
namespace {

class VolumeCatalog : public testing::Test {
 protected:
  void list(const Node& node, bool has_it) {
    catalog_.apply(Listed{node, catalog_.revision(), has_it ? found_ : std::vector<Volume>()});
  }
  std::string bound() const {
    const Volume* volume = bind(catalog_, {user_, claims_, [](const Node&) { return true; }});
    return volume == nullptr ? "" : volume->node.id;
  }

  Catalog catalog_;
  const User user_{"shop/db.1", "/shop/db", {Owner::Kind::app, "shop/db"}};
  const std::vector<Claim> claims_{{Kind::named, "data"}};
  const std::vector<Volume> found_{{.name = "data", .state = State::current}};
  const Node node_{"S1", "h1"};
  const Key key_{"S1", "data"};
};

TEST_F(VolumeCatalog, a_volume_that_has_vanished_keeps_its_record) {
  catalog_.use(user_, claims_, node_, State::current);
  list(node_, false);
  EXPECT_TRUE(must_exist(catalog_, key_));
}

TEST_F(VolumeCatalog, a_volume_must_still_exist_when_its_node_joins_a_restored_cluster) {
  catalog_.use(user_, claims_, node_, State::current);
  for (const bool offers_first : {true, false}) {
    catalog_.apply(NodesSeen{{{"S2", true}}});
    offers_first ? catalog_.describe(node_) : catalog_.apply(NodesSeen{{{"S1", true}}});
    list(node_, false);
    EXPECT_TRUE(must_exist(catalog_, key_));
  }
}

TEST_F(VolumeCatalog, a_listing_that_a_removal_has_overtaken_adopts_nothing) {
  const Listed earlier{node_, catalog_.revision(), found_};
  catalog_.apply(Marked{key_, std::nullopt});
  catalog_.apply(earlier);
  EXPECT_EQ(bound(), "");
  list(node_, true);
  EXPECT_EQ(bound(), "S1");
}

TEST_F(VolumeCatalog, a_deleted_job_no_longer_writes_to_the_volume_of_an_app) {
  const User job{"job:shop.sum.1", "/shop/sum", {Owner::Kind::job, "shop.sum"}};
  catalog_.use(user_, claims_, node_, State::current);
  catalog_.use(job, claims_, node_, State::current);
  catalog_.apply(OwnerDeleted{job.owner});
  EXPECT_EQ(catalog_.find(key_)->users, std::set{user_.name});
}

TEST_F(VolumeCatalog, volumes_follow_an_agent_to_its_new_id) {
  catalog_.use(user_, claims_, node_, State::current);
  catalog_.apply(NodesSeen{{{"S1", false}, {"S2", true}}});
  list({"S2", "h1"}, true);
  EXPECT_EQ(bound(), "S2");
}

TEST_F(VolumeCatalog, a_launch_that_names_the_volume_of_another_team_changes_nothing) {
  catalog_.use(user_, claims_, node_, State::current);
  catalog_.take_changes();
  const User other{"pay/db.1", "/pay/db", {}};
  catalog_.use(other, claims_, node_, State::creating);
  catalog_.withdraw(other, claims_, "S1");
  catalog_.give_up(other, claims_, "S1");
  catalog_.apply(Placed{{.name = "data", .name_space = "/pay", .node = {"S2", "h2"}}, "S1"});
  EXPECT_EQ(catalog_.take_changes().size(), 1U);
  EXPECT_EQ(bound(), "S1");
}

TEST_F(VolumeCatalog, a_full_namespace_leaves_room_for_others) {
  for (std::size_t i = 0; i <= per_namespace_max; ++i) {
    catalog_.use({"pay/db.1", "/pay/db", {}}, std::vector<Claim>{{Kind::named, std::to_string(i)}},
                 node_, State::current);
  }
  EXPECT_EQ(catalog_.all().size(), per_namespace_max);
  catalog_.use(user_, claims_, node_, State::current);
  EXPECT_EQ(bound(), "S1");
}

TEST_F(VolumeCatalog, the_stored_changes_add_up_to_the_catalog_in_any_history) {
  Prng prng(1);
  std::map<std::string, Volume> stored;
  const auto any_node = [&prng] { return "S" + std::to_string(prng.below(3)); };
  for (int i = 0; i < 20'000; ++i) {
    const Node node{any_node(), prng.chance(1, 2) ? "h1" : "h2"};
    switch (prng.below(7)) {
      case 0: catalog_.use(user_, claims_, node, static_cast<State>(prng.below(3))); break;
      case 1: catalog_.withdraw(user_, claims_, node.id); break;
      case 2: catalog_.give_up(user_, claims_, node.id); break;
      case 3: list(node, prng.chance(1, 2)); break;
      case 4: catalog_.apply(Placed{{.name = "data", .node = node}, any_node()}); break;
      case 5:
        catalog_.apply(NodesSeen{{{node.id, true}, {any_node(), false}}, std::int64_t{i} << 30});
        break;
      default: catalog_.apply(Marked{{node.id, "data"}, std::nullopt});
    }
    for (const auto& [id, volume] : catalog_.take_changes()) {
      if (stored.erase(id); volume) {
        stored[id] = *volume;
      }
    }
    ASSERT_EQ(catalog_.check(), "");
    ASSERT_EQ(stored.size(), catalog_.all().size());
    for (const auto& [key, volume] : catalog_.all()) {
      ASSERT_TRUE(stored[volume.id] == volume && volume.state != State::deleting);
    }
  }
}

TEST_F(VolumeCatalog, a_replica_keeps_its_volume_when_its_sibling_is_restored_elsewhere) {
  catalog_.use(user_, claims_, node_, State::current);
  catalog_.give_up({"shop/db.2", "/shop/db", {}}, claims_, "S1");
  catalog_.apply(Placed{{.name = "data", .node = {"S0", "h0"}, .users = {"shop/db.2"}},
                        "S1",
                        State::set_aside,
                        {user_.name}});
  EXPECT_EQ(bound(), "S1");
}

TEST_F(VolumeCatalog, no_stored_record_breaks_its_rules) {
  catalog_.load({.volumes = {{.id = "t-1",
                              .kind = Kind::directory,
                              .name = "/srv/db",
                              .node = node_,
                              .state = State::deleting},
                             {.id = "t-1", .name = "twin", .node = node_, .state = State::current}},
                 .is_outdated = false},
                "u");
  EXPECT_EQ(catalog_.find({"S1", "/srv/db"})->state, State::set_aside);
  catalog_.use(user_, claims_, node_, State::current);
  EXPECT_EQ(catalog_.check(), "");
}

TEST_F(VolumeCatalog, a_change_that_breaks_its_rules_is_never_stored) {
  catalog_.use(user_, claims_, node_, State::current);
  const Volume twin{.id = catalog_.find(key_)->id, .name = "other", .node = node_};
  EXPECT_DEATH(catalog_.apply(Expected{twin}), "check failed");
}

TEST_F(VolumeCatalog, a_launch_that_fails_takes_no_volume_over) {
  list(node_, true);
  catalog_.use({"pay/db.1", "/pay/db", {}}, claims_, node_, State::creating);
  catalog_.withdraw({"pay/db.1", "/pay/db", {}}, claims_, "S1");
  EXPECT_EQ(bound(), "S1");
}

}  // namespace
}  // namespace synod::volumes
