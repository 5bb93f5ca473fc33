// Selectors of any text, against a second reading of them: by kinds of words, and a regular
// expression over these.
#include "orchestration/services/marathon/label_selector.h"

#include <gtest/gtest.h>

#include <optional>
#include <regex>

#include "platform/base/prng.h"

namespace synod::services {
namespace {

using Labels = std::map<std::string, std::string>;

// One letter for each word or sign of the text: i, o and w are words ("in", "notin", others), = and
// ! compare, x is none of these.
struct Kinds {
  std::string letters;
  std::vector<std::string> words;  // "" for signs
};

Kinds kinds_of(const std::string& text) {
  static const std::regex piece(R"(([-\w.]|\\[^])+|==?|!=|[(),]|[ \t]+|[^])");
  static const std::regex escape(R"(\\([^]))");
  Kinds kinds;
  for (std::sregex_iterator it(text.begin(), text.end(), piece), end; it != end; ++it) {
    const std::string found = it->str();
    if (found.find_first_not_of(" \t") == std::string::npos) {
      continue;
    }
    const std::string word = (*it)[1].matched ? std::regex_replace(found, escape, "$1") : "";
    const bool is_sign = found.find_first_not_of("(),") == std::string::npos;
    kinds.letters += word == "in"                 ? 'i'
                     : word == "notin"            ? 'o'
                     : !word.empty()              ? 'w'
                     : found == "!="              ? '!'
                     : is_sign || found[0] == '=' ? found[0]
                                                  : 'x';
    kinds.words.push_back(word);
  }
  return kinds;
}

// Whether the labels are asked for; nullopt: the text is no selector.
std::optional<bool> expected(const std::string& text, const Labels& labels) {
  static const std::string part = R"([iow](?:[=!][iow]?|[io]\((?:[iow],)*[iow]?\))?)";
  static const std::regex whole(part + "(?:," + part + ")*");
  static const std::regex one(part);
  const Kinds kinds = kinds_of(text);
  if (!std::regex_match(kinds.letters, whole)) {
    return std::nullopt;
  }
  bool all = true;
  for (std::sregex_iterator it(kinds.letters.begin(), kinds.letters.end(), one), end; it != end;
       ++it) {
    const auto begin = kinds.words.begin() + it->position();
    const std::string letters = it->str();
    const auto label = labels.find(*begin);
    bool listed = letters == "w" || letters == "i" || letters == "o";
    const char verb = letters.size() > 1 ? letters[1] : ' ';
    for (std::size_t i = 2; i < letters.size() && label != labels.end(); ++i) {
      const bool is_word = letters[i] == 'w' || letters[i] == 'i' || letters[i] == 'o';
      listed = listed || (is_word && begin[static_cast<std::ptrdiff_t>(i)] == label->second);
    }
    if ((verb == '=' || verb == '!') && letters.size() == 2 && label != labels.end()) {
      listed = label->second.empty();
    }
    all = all && label != labels.end() && listed != (verb == '!' || verb == 'o');
  }
  return all;
}

TEST(LabelSelector, means_what_a_second_reading_finds) {
  constexpr const char* pieces[] = {
      "a",  "b", "in", "notin", "==", "=",   "!=", "!", "(", ")",    ",",  ",",   " ",          " ",
      "\t", "a", "b",  "(",     ")",  "\\ ", "\\", "-", "/", "in (", "b)", "a==", "a notin (a,"};
  const Labels labels = {{"a", "b"}, {"b", ""}, {"in", "a"}, {"a ", "in"}, {"ab", "a"}};
  int counts[3] = {};
  for (std::uint64_t seed = 1; seed <= 4000; ++seed) {
    Prng prng(seed);
    std::string text;
    for (std::uint64_t n = prng.below(9); n > 0; --n) {
      text += pieces[prng.below(std::size(pieces))];
    }
    const auto selector = LabelSelector::parse(text);
    const auto known = expected(text, labels);
    ASSERT_EQ(selector.has_value(), known.has_value()) << "\"" << text << "\"";
    if (known) {
      ASSERT_EQ(selector->matches(labels), *known) << "\"" << text << "\"";
    }
    ++counts[known ? *known ? 2 : 1 : 0];
  }
  for (const int count : counts) {
    EXPECT_GT(count, 60);
  }
}

}  // namespace
}  // namespace synod::services
