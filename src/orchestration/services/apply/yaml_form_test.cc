#include "orchestration/services/apply/yaml_form.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace synod::services {
namespace {

using testing::HasSubstr;

// The definition as JSON text, or the error.
std::string read_from_yaml(const std::string& text) {
  const auto read = in_other_form(json::Value::object({{"yaml", text}}));
  return read ? json::to_string((*read)["json"]) : read.error().message;
}

TEST(YamlForm, a_definition_survives_both_conversions) {
  const std::string text =
      R"({"cmd":"a: b # c\n  d\n","env":{"A":"no","B":"0755","C":"","D":"\u0000ü"},)"
      R"("labels":{},"portDefinitions":[],"instances":2,"requirePorts":true})";
  const json::Value app = *json::parse(text);
  const auto written = in_other_form(json::Value::object({{"json", app}}));
  ASSERT_TRUE(written);
  EXPECT_EQ(read_from_yaml(std::string((*written)["yaml"].as_string())), json::to_string(app));
}

TEST(YamlForm, amounts_with_units_become_numbers) {
  const json::Value app = *json::parse(read_from_yaml("{mem: 1Gi, cpus: 500m, disk: much}"));
  EXPECT_EQ(app["mem"].as_double(), 1024);
  EXPECT_EQ(app["cpus"].as_double(), 0.5);
  EXPECT_EQ(app["disk"].as_string(), "much");
}

TEST(YamlForm, rejects_what_is_not_one_definition) {
  for (const char* text : {"", "word", "- id: a", "id: a\n---\nid: b"}) {
    EXPECT_THAT(read_from_yaml(text), HasSubstr("must hold one app")) << text;
  }
  EXPECT_THAT(read_from_yaml("id: a\nid: b"), HasSubstr("line 2"));
  EXPECT_FALSE(in_other_form(json::Value::object({{"json", "text"}})));
}

TEST(YamlForm, writes_no_more_values_than_an_app_may_have) {
  const json::Value app =
      json::Value::object({{"args", json::Value::Array(limits::app_values.value)}});
  const auto written = in_other_form(json::Value::object({{"json", app}}));
  ASSERT_FALSE(written);
  EXPECT_THAT(written.error().message, HasSubstr("app_values"));
}

}  // namespace
}  // namespace synod::services
