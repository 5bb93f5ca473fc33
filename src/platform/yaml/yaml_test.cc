#include "platform/yaml/yaml.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

namespace synod::cli {
namespace {

std::size_t line_at(std::string_view text, const std::vector<std::string>& steps,
                    std::size_t document = 0) {
  return yaml_line_of(text, document, steps);
}

TEST(YamlLines, a_field_is_found_by_names_and_indexes) {
  const std::string text = "# web\nid: web\nchecks:\n  - path: /\n  - port: 1\n    pth: /\n";
  EXPECT_EQ(line_at(text, {}), 2U);
  EXPECT_EQ(line_at(text, {"checks", "1", "pth"}), 6U);
  EXPECT_EQ(line_at(text, {"checks", "1", "absent"}), 5U);
  EXPECT_EQ(line_at(text, {"checks", "7"}), 3U);
  EXPECT_EQ(line_at(text, {"id", "below"}), 2U);
}

TEST(YamlLines, empty_documents_are_not_counted) {
  EXPECT_EQ(line_at("---\n---\nid: a\n---\n\nid: b\n", {"id"}, 1), 6U);
  EXPECT_EQ(line_at("id: a\n", {"id"}, 1), 0U);
}

TEST(YamlLines, a_merged_field_is_found_at_its_anchor) {
  EXPECT_EQ(line_at("x: &x\n  cpu: 1\napp:\n  <<: *x\n  id: a\n", {"app", "cpu"}), 2U);
}

TEST(YamlLines, json_has_lines_too) {
  EXPECT_EQ(line_at("{\r\n\t\"id\":\"a\",\r\n\t\"cpu\":1\r\n}", {"cpu"}), 3U);
  EXPECT_EQ(line_at("{\"id\": ", {"id"}), 0U);
}

TEST(YamlErrors, a_no_break_space_is_named) {
  EXPECT_EQ(parse_yaml("id:\xc2\xa0web\ninstances: 2\n").error().message,
            "line 1, column 4: a no-break space (U+00A0); replace it by a normal space");
}

TEST(YamlWriter, quotes_only_what_needs_it) {
  const auto app = json::parse(R"({"id":"/web","mem":64.0,"env":{"A":"no","B":"1"},"l":[]})");
  EXPECT_EQ(to_yaml(*app), "id: /web\nmem: 64\nenv:\n  A: \"no\"\n  B: \"1\"\nl: []\n");
}

std::string random_text(std::mt19937& random) {
  constexpr std::array<std::string_view, 22> pieces = {
      "a", "no", "null", "0777", "1e3", " ", "\n", "\t", "\r", ": ",  " #",
      "-", "<<", "\"",   "'",    "\\",  "~", "*",  "{",  "é",  "---", "\xc2\x85"};
  std::string text;
  for (std::size_t n = random() % 5; n > 0; --n) {
    text += pieces[random() % pieces.size()];
  }
  return text;
}

json::Value random_value(std::mt19937& random, int depth) {
  json::Value all;
  switch (random() % (depth == 0 ? 3 : 5)) {
    case 0: return random_text(random);
    case 1: return static_cast<std::int64_t>(random() % 2000) - 1000;
    case 2: return random() % 2 == 0;
    case 3:
      all = json::Value::array();
      for (std::size_t n = random() % 4; n > 0; --n) {
        all.push(random_value(random, depth - 1));
      }
      return all;
    default:
      all = json::Value::object();
      for (std::size_t n = random() % 4; n > 0; --n) {
        const std::string name = random_text(random);
        all.set(name, random_value(random, depth - 1));
      }
      return all;
  }
}

TEST(YamlWriter, what_is_written_is_read_back) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const json::Value value = json::Value::object({{"v", random_value(random, 3)}});
    const std::string text = to_yaml(value);
    const auto read = parse_yaml(text);
    ASSERT_TRUE(read) << "seed " << seed << ": " << read.error().message << "\n" << text;
    ASSERT_EQ(json::to_string(read->front()), json::to_string(value)) << "seed " << seed;
  }
}

}  // namespace
}  // namespace synod::cli
