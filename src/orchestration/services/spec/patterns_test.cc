#include "orchestration/services/spec/patterns.h"

#include <gtest/gtest.h>

#include <regex>

#include "platform/base/input_limits.h"
#include "platform/base/prng.h"

namespace synod::services {
namespace {

TEST(Patterns, mean_what_they_mean_to_marathon) {
  struct Case {
    const char* pattern;
    const char* value;
    bool matches;
  };
  // As java.util.regex says: Pattern.matches(pattern, value).
  const Case cases[] = {
      {"r[1-3]", "r2", true},
      {"r", "r1", false},  // the whole value, not a part of it
      {"r1|r2", "r22", false},
      {"caf.", "caf\u00e9", true},
      {"caf..", "caf\u00e9", false},
      {"[\u00e0-\u00ff]+", "\u00e9\u00e8", true},
      {"^a$", "a", true},
      {"a++b", "aab", true},
      {"a{2}+", "aa", true},
      {"a+?", "aa", true},
      {"(?i)RACK-\\d+", "rack-12", true},
      {"\\Qa.b\\E", "a.b", true},
      {"\\Qa.b\\E", "axb", false},
      {"[]a]+", "a]", true},
      {"\\x{41}", "A", true},
      {"\\p{Lu}", "A", true},
      {"a.b", "a\nb", false},
      {"", "", true},
  };
  Patterns patterns;
  for (const Case& c : cases) {
    EXPECT_EQ(Patterns::wrong_with(c.pattern), std::nullopt) << c.pattern;
    for (int again = 0; again < 2; ++again) {  // it remembers answers
      EXPECT_EQ(patterns.match(c.pattern, c.value), c.matches) << c.pattern << " on " << c.value;
    }
  }
}

TEST(Patterns, what_would_mean_something_else_is_refused) {
  Patterns patterns;
  for (const char* text : {"(", ")", "[a", "a{", "a{2,1}", "a{,3}", "a{x}", "*a", "(?=a)", "\\",
                           "(a)\\1", "[b-a]", "[a[b]]", "[a&&b]", "\\C"}) {
    EXPECT_NE(Patterns::wrong_with(text), std::nullopt) << text;
    EXPECT_EQ(patterns.match(text, "a"), std::nullopt) << text;
  }
}

// A pattern of the parts that both know.
std::string random_pattern(Prng& prng, int depth) {
  std::string text;
  const std::uint64_t parts = prng.between(1, 4);
  for (std::uint64_t i = 0; i < parts; ++i) {
    switch (depth > 0 ? prng.below(7) : prng.below(5)) {
      case 0: text += "a"; break;
      case 1: text += "b"; break;
      case 2: text += "."; break;
      case 3: text += prng.chance(1, 2) ? "[ab]" : "[^a]"; break;
      case 4: text += "\\d"; break;
      case 5: text += "(" + random_pattern(prng, depth - 1) + ")"; break;
      default:
        text +=
            "(?:" + random_pattern(prng, depth - 1) + "|" + random_pattern(prng, depth - 1) + ")";
        break;
    }
    constexpr const char* repeats[] = {"", "", "", "*", "+", "?", "{2}", "{1,2}", "{0,}"};
    text += repeats[prng.below(9)];
  }
  return text;
}

TEST(Patterns, match_what_other_engines_match) {
  Prng prng(7);
  Patterns patterns;
  int matched = 0;
  for (int i = 0; i < 300; ++i) {
    const std::string text = random_pattern(prng, 1);
    ASSERT_EQ(Patterns::wrong_with(text), std::nullopt) << text;
    const std::regex known(text);
    for (int j = 0; j < 8; ++j) {
      std::string value;
      for (std::uint64_t n = prng.below(6); n > 0; --n) {
        value += "ab1"[prng.below(3)];
      }
      const bool expected = std::regex_match(value, known);
      matched += expected ? 1 : 0;
      ASSERT_EQ(patterns.match(text, value), expected) << text << " against " << value;
    }
  }
  EXPECT_GT(matched, 100);
}

TEST(Patterns, any_text_is_read_or_refused) {
  Prng prng(3);
  Patterns patterns;
  for (int i = 0; i < 20'000; ++i) {
    std::string text;
    for (std::uint64_t n = prng.below(12); n > 0; --n) {
      text += "ab()[]{}*+?|\\^$.-,1:&QExp"[prng.below(26)];
    }
    (void)patterns.match(text, "ab1");
  }
}

TEST(Patterns, counts_hold_for_values_of_every_length) {
  Prng prng(4);
  for (int i = 0; i < 200; ++i) {
    const std::size_t least = prng.below(40);
    const std::size_t most = least + prng.below(40);
    const std::string counts = "{" + std::to_string(least) + "," + std::to_string(most) + "}";
    Patterns patterns;
    for (std::string value; value.size() < 90; value += 'a') {
      ASSERT_EQ(patterns.match("a" + counts, value), value.size() >= least && value.size() <= most);
      ASSERT_EQ(patterns.match("(a?)" + counts, value), value.size() <= most);
    }
  }
}

// Once a pattern of 50 kB ended the leading scheduler, and one like the first here takes engines
// that search back and forth for ever.
TEST(Patterns, none_is_slow) {
  Patterns patterns;
  const std::string value(1000, 'a');
  EXPECT_EQ(patterns.match("(a*)*(a|aa)+b", value), false);
  EXPECT_EQ(patterns.match("(a|b)*a(a|b){900}b", value), false);
  std::string wide = "0{1000}";
  for (int i = 1; wide.size() < 50'000; ++i) {
    wide += "|" + std::to_string(i) + "{1000}";
  }
  EXPECT_EQ(Patterns::wrong_with(wide), limits::past(limits::pattern_size));
  wide.resize(limits::pattern_size.value);
  EXPECT_EQ(Patterns::wrong_with(wide.substr(0, wide.rfind('|'))),
            limits::past(limits::pattern_memory));
  EXPECT_NE(Patterns::wrong_with(std::string(16'000, '(')), std::nullopt);
  EXPECT_EQ(patterns.match(std::string(8'000, '(') + std::string(8'000, ')'), ""), true);
}

}  // namespace
}  // namespace synod::services
