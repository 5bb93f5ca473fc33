// Regular expressions that users write into constraints, held against whole values.
//
// RE2 takes time in proportion to the value, whatever is written: a search that goes back would let
// one user's pattern stop everybody's scheduler.
//
// Source   java.util.regex, as far as RE2 has the same. What means something else there (references
//          to groups, looking ahead, sets of sets) is refused in words.
// Bounds   limits::pattern_size, limits::pattern_memory.
// Memory   Keeps the patterns that were asked for last, with their answers: an offer is held
//          against the same ones again and again.
// Threads  confined to the Lane of its owner.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace synod::services {

class Patterns {
 public:
  Patterns();
  ~Patterns();

  // nullopt, or why it cannot be used, for its author. `work` adds up the cost of one app's
  // patterns, and so bounds it.
  static std::optional<std::string> wrong_with(const std::string& pattern,
                                               std::size_t* work = nullptr);

  // Whether the whole value matches, not a part of it; nullopt if the pattern cannot be used.
  std::optional<bool> match(const std::string& pattern, const std::string& value);

 private:
  struct Known;
  void compile(const std::string& pattern, std::uint32_t count_max, Known* known);

  std::map<std::string, std::unique_ptr<Known>> known_;
  std::size_t instructions_ = 0;  // of their programs
};

}  // namespace synod::services
