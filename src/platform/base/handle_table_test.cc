#include "platform/base/handle_table.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "platform/base/prng.h"
#include "platform/base/strong_id.h"

namespace synod {
namespace {

using Id = StrongId<struct HandleTableTestTag, std::uint64_t>;
using Table = HandleTable<Id, std::string>;

Id add(Table& table, const std::string& text) {
  Id id;
  table.add([&](Id given) {
    id = given;
    return std::make_unique<std::string>(text);
  });
  return id;
}

TEST(HandleTable, an_old_number_finds_nothing_when_its_place_has_a_new_owner) {
  Table table;
  const Id first = add(table, "first");
  EXPECT_NE(first, Id());
  EXPECT_EQ(*table.remove(first), "first");
  EXPECT_EQ(table.find(first), nullptr);
  const Id second = add(table, "second");
  EXPECT_EQ(table.find(first), nullptr);
  ASSERT_NE(table.find(second), nullptr);
  EXPECT_EQ(*table.find(second), "second");
  EXPECT_EQ(table.find(Id()), nullptr);
}

TEST(HandleTable, holds_what_a_map_holds) {
  Prng chance(7);
  Table table;
  std::map<Id, std::string> model;
  std::vector<Id> all;
  for (int i = 0; i < 5000; ++i) {
    if (model.empty() || chance.below(100) < 55) {
      const std::string text = std::to_string(i);
      const Id id = add(table, text);
      ASSERT_TRUE(model.emplace(id, text).second) << "a number was used twice";
      all.push_back(id);
    } else {
      const auto gone =
          std::next(model.begin(), static_cast<std::ptrdiff_t>(chance.below(model.size())));
      EXPECT_EQ(*table.remove(gone->first), gone->second);
      model.erase(gone);
    }
    ASSERT_EQ(table.size(), model.size());
  }
  for (const Id id : all) {
    const auto known = model.find(id);
    const std::string* found = table.find(id);
    ASSERT_EQ(found != nullptr, known != model.end());
    EXPECT_TRUE(found == nullptr || *found == known->second);
  }
  std::map<Id, std::string> walked;
  table.each([&](Id id, const std::string& text) { walked.emplace(id, text); });
  EXPECT_EQ(walked, model);
}

}  // namespace
}  // namespace synod
