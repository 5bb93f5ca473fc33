#include "orchestration/translate/file_template.h"

#include <gtest/gtest.h>

#include <random>

namespace synod::translate {
namespace {

std::string expanded_or_error(std::string_view source, std::size_t size_max = 100) {
  const auto result = expand_template(source, {{"a", "1"}, {"secret.b", "{{ a }}"}}, size_max);
  return result ? *result : result.error().message;
}

TEST(FileTemplate, replaces_names_and_nothing_else) {
  EXPECT_EQ(expanded_or_error(""), "");
  EXPECT_EQ(expanded_or_error("{{a}}{{ a }}\r\n${a} {a} }}"), "11\r\n${a} {a} }}");
  EXPECT_EQ(expanded_or_error("{{{ a }}}"), "{1}");
  EXPECT_EQ(expanded_or_error("{{ secret.b }}"), "{{ a }}") << "a value is not expanded";
  EXPECT_EQ(expanded_or_error(R"({{ "{{" }} $labels }})"), "{{ $labels }}");
  EXPECT_EQ(*template_names("{{ a }} {{ port.0 }} {{a}}"), (std::set<std::string>{"a", "port.0"}));
}

TEST(FileTemplate, names_what_is_wrong) {
  EXPECT_EQ(expanded_or_error("{{ c }}"), "{{ c }} has no value");
  EXPECT_EQ(expanded_or_error("{{ a }}{{ a }}", 2), "11");
  EXPECT_EQ(expanded_or_error("{{ a }}{{ a }}x", 2), "it is too large");
  for (const char* source : {"\n{{", "\n{{{", "\n{{}}", "\n{{ a }", "\n{{ a b }}", "\n{{ .A }}"}) {
    EXPECT_TRUE(expanded_or_error(source).starts_with("line 2: expected {{ NAME }}")) << source;
  }
}

TEST(FileTemplate, any_text_survives_escaping) {
  std::mt19937 random(7);
  constexpr std::string_view alphabet = "{{}}a \"\n";
  for (int round = 0; round < 2000; ++round) {
    std::string original;
    for (std::size_t left = random() % 12; left > 0; --left) {
      original += alphabet[random() % alphabet.size()];
    }
    std::string escaped;
    for (std::size_t at = 0; at < original.size(); ++at) {
      const bool opens = original.compare(at, 2, "{{") == 0;
      escaped += opens ? R"({{ "{{" }})" : original.substr(at, 1);
      at += opens ? 1 : 0;
    }
    ASSERT_EQ(expanded_or_error(escaped), original) << escaped;
  }
}

}  // namespace
}  // namespace synod::translate
