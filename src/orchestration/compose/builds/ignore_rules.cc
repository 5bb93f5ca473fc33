#include "orchestration/compose/builds/ignore_rules.h"

#include <algorithm>

#include "orchestration/compose/scalars.h"
#include "platform/base/saved_text.h"
#include "platform/base/text/strings.h"

namespace synod::compose {
namespace {

// One number for each character of UTF-8, in the order of the code points.
std::u32string characters_of(std::string_view text) {
  std::u32string all;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xc0U) == 0x80 && !all.empty() && all.back() > 0x7f) {
      all.back() = all.back() << 8U | byte;
    } else {
      all.push_back(byte);
    }
  }
  return all;
}

// Takes one character, which a backslash may precede. 0 at the end.
char32_t take_literal(std::u32string_view* pattern) {
  pattern->remove_prefix(pattern->starts_with(U'\\') ? 1 : 0);
  const char32_t taken = pattern->empty() ? 0 : pattern->front();
  pattern->remove_prefix(pattern->empty() ? 0 : 1);
  return taken;
}

// Takes "a-z_]" as "az__". Empty if it is malformed.
std::u32string take_ranges(std::u32string_view* pattern) {
  std::u32string ranges;
  while (!pattern->empty() && !pattern->starts_with(U']')) {
    ranges += take_literal(pattern);
    const bool is_range = pattern->starts_with(U'-') && !pattern->starts_with(U"-]");
    pattern->remove_prefix(is_range ? 1 : 0);
    ranges += is_range ? take_literal(pattern) : ranges.back();
  }
  return take_literal(pattern) == U']' ? ranges : U"";
}

bool is_in_ranges(char32_t c, const std::u32string& ranges) {
  for (std::size_t i = 0; i < ranges.size(); i += 2) {
    if (ranges[i] <= c && c <= ranges[i + 1]) {
      return true;
    }
  }
  return false;
}

}  // namespace

Result<IgnoreRules> IgnoreRules::parse(std::string_view text) {
  IgnoreRules parsed;
  const std::string utf8 = to_utf8(text);
  std::size_t number = 0;
  for (const std::string_view line : text::split(utf8, '\n')) {
    ++number;
    const bool is_exception = text::trim(line).starts_with('!');
    const std::string_view written = text::trim(text::trim(line).substr(is_exception ? 1 : 0));
    const std::string path = absolute_in("/", std::string(written));
    if (line.starts_with('#') || path == "/" || written.starts_with("../")) {
      continue;
    }
    auto tokens = tokens_of(characters_of(path.substr(1)));
    if (!tokens) {
      return with_context("line " + std::to_string(number), tokens.error());
    }
    parsed.rules_.push_back({*std::move(tokens), is_exception});
  }
  return parsed;
}

Result<std::vector<IgnoreRules::Token>> IgnoreRules::tokens_of(std::u32string_view pattern) {
  using Kind = Token::Kind;
  std::vector<Token> tokens;
  while (!pattern.empty()) {
    if (pattern.starts_with(U"**")) {
      const bool has_slash = pattern.starts_with(U"**/");
      pattern.remove_prefix(has_slash ? 3 : 2);
      // Only before plain text does a leading ** end inside a name, as in **.pyc.
      const bool is_suffix =
          tokens.empty() && !has_slash && pattern.find_first_of(U"*?[]\\") == pattern.npos;
      if (pattern.empty() || is_suffix) {
        tokens.push_back({Kind::anything});
      } else {
        tokens.insert(tokens.end(),
                      {{Kind::optional_directories}, {Kind::anything}, {Kind::one, U"//"}});
      }
    } else if (pattern.starts_with(U'*') || pattern.starts_with(U'?')) {
      tokens.push_back({pattern.front() == U'*' ? Kind::within_name : Kind::one, U"//", true});
      pattern.remove_prefix(1);
    } else if (pattern.starts_with(U'[')) {
      const bool is_negated = pattern.starts_with(U"[^");
      pattern.remove_prefix(is_negated ? 2 : 1);
      tokens.push_back({Kind::one, take_ranges(&pattern), is_negated});
      if (tokens.back().ranges.empty()) {
        return Error{ErrorCode::invalid_argument, "a [ needs characters and a ]"};
      }
    } else {
      tokens.push_back({Kind::one, std::u32string(2, take_literal(&pattern))});
    }
  }
  return tokens;
}

// Follows all positions in the pattern at once, so that no pattern takes exponential time.
// `directory` ends with a slash. A match of one of its parents counts too.
IgnoreRules::Match IgnoreRules::match(const Rule& rule, std::u32string_view directory) {
  using Kind = Token::Kind;
  const std::size_t count = rule.tokens.size();
  std::string now(count + 1, 0);
  now[0] = 1;
  std::string next;
  for (const char32_t c : directory) {
    next.assign(count + 1, 0);
    for (std::size_t i = 0; i < count; ++i) {
      if (now[i] == 0) {
        continue;
      }
      const Token& token = rule.tokens[i];
      if (token.kind == Kind::optional_directories) {
        now[i + 1] = now[i + 3] = 1;
      } else if (token.kind == Kind::one) {
        next[i + 1] = is_in_ranges(c, token.ranges) != token.is_negated ? 1 : 0;
      } else {
        now[i + 1] = 1;
        next[i] = next[i] != 0 || token.kind == Kind::anything || c != U'/' ? 1 : 0;
      }
    }
    if (c == U'/' && now[count] != 0) {
      return Match::yes;
    }
    if (!next.contains(char{1})) {
      return Match::never;
    }
    now.swap(next);
  }
  return Match::maybe_below;
}

bool IgnoreRules::excludes(std::string_view path) const {
  const std::u32string directory = characters_of(path) + U'/';
  const auto last = std::find_if(rules_.rbegin(), rules_.rend(), [&directory](const Rule& rule) {
    return match(rule, directory) == Match::yes;
  });
  return last != rules_.rend() && !last->is_exception;
}

bool IgnoreRules::may_keep_below(std::string_view directory) const {
  const std::u32string characters = characters_of(directory) + U'/';
  for (auto rule = rules_.rbegin(); rule != rules_.rend(); ++rule) {
    const Match found = match(*rule, characters);
    if (rule->is_exception ? found != Match::never : found == Match::yes) {
      return rule->is_exception;
    }
  }
  return true;
}

}  // namespace synod::compose
