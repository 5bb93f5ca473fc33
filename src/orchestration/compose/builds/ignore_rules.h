// Which files of a build's context its .dockerignore leaves out.
//
// Source  Docker's manual, "Build context"; moby/patternmatcher for the corner cases.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/base/result.h"

namespace synod::compose {

class IgnoreRules {
 public:
  // Errors name the line.
  static Result<IgnoreRules> parse(std::string_view text);

  // Paths are relative to the context: "src/main.py".
  bool excludes(std::string_view path) const;
  // False if no exception can match anything below it.
  bool may_keep_below(std::string_view directory) const;

 private:
  struct Token {
    enum class Kind { one, within_name, anything, optional_directories };
    Kind kind = Kind::one;
    std::u32string ranges = {};  // of `one`: pairs of the first and the last character
    bool is_negated = false;
  };
  struct Rule {
    std::vector<Token> tokens;
    bool is_exception = false;
  };
  enum class Match { never, maybe_below, yes };

  static Result<std::vector<Token>> tokens_of(std::u32string_view pattern);
  static Match match(const Rule& rule, std::u32string_view directory);

  std::vector<Rule> rules_;
};

}  // namespace synod::compose
