#include "orchestration/services/spec/patterns.h"

#include <re2/re2.h>

#include <algorithm>
#include <bit>
#include <string_view>
#include <utility>

#include "platform/base/input_limits.h"
#include "platform/base/result.h"

namespace synod::services {
namespace {

constexpr std::size_t patterns_kept_max = 1'000;
constexpr std::size_t instructions_kept_max = 1'000'000;  // of all
constexpr std::size_t answers_kept_max = 10'000;          // of each
// A value longer than any name of a host, zone or rack is not worth remembering.
constexpr std::size_t value_kept_size_max = 1'000;
constexpr std::uint32_t re2_count_max = 1'000;
// Of one app. Its further patterns are checked for their syntax only.
constexpr std::size_t instructions_checked_max = 10'000;

Error unusable(const std::string& what) { return Error{ErrorCode::invalid_argument, what}; }

// Java's pattern as RE2 is to read it. Where both would take a text and mean two things by it, it
// is refused.
class JavaReader {
 public:
  // No value shorter than `count_max` tells a higher count of repetitions from that one.
  JavaReader(std::string_view text, std::uint32_t count_max) : left_(text), count_max_(count_max) {}

  Result<std::string> read() {
    while (!left_.empty()) {
      const char c = left_.front();
      if (c == '\\') {
        SYNOD_TRY(escape());
      } else if (c == '[') {
        SYNOD_TRY(set());
      } else if (c == '{') {
        SYNOD_TRY(times());
        end_repetition();
      } else if (left_.starts_with("(?")) {
        copy(2);
      } else {
        copy(1);
        if (c == '*' || c == '+' || c == '?') {
          how_greedy();
          end_repetition();
        }
      }
    }
    return std::move(out_);
  }

 private:
  void copy(std::size_t size) {
    out_ += left_.substr(0, size);
    left_.remove_prefix(std::min(size, left_.size()));
  }
  // What a possessive repetition gives back makes no difference to most whole matches, and RE2
  // does not know it.
  void how_greedy() {
    if (left_.starts_with('+')) {
      left_.remove_prefix(1);
    } else if (left_.starts_with('?')) {
      copy(1);
    }
  }
  // RE2 merges adjacent repetitions into one, which it compiles in quadratic time. An empty group
  // keeps them apart. Short patterns stay as they are, because errors quote them.
  void end_repetition() {
    constexpr int merged_max = 4;
    if (++repetitions_ >= merged_max && !left_.empty() && left_.find_first_of("*+?{") != 0) {
      out_ += "(?:)";
    }
  }
  Status escape() {
    const char kind = left_.size() > 1 ? left_[1] : '\0';
    if (kind == 'C') {  // any byte, for RE2
      return unusable("\\C is not supported");
    }
    if (kind == 'Q') {
      copy(std::min(left_.find("\\E"), left_.size()));
      return {};
    }
    copy(2);
    if ((kind == 'x' || kind == 'p' || kind == 'P') && left_.starts_with('{')) {
      copy(std::min(left_.find('}'), left_.size()) + 1);
    }
    return {};
  }
  Status set() {
    copy(left_.starts_with("[^") ? 2 : 1);
    for (bool first = true; !left_.empty() && (first || left_.front() != ']'); first = false) {
      if (left_.front() == '[' || left_.starts_with("&&")) {
        return unusable("sets of sets are not supported");
      }
      if (left_.front() == '\\') {
        SYNOD_TRY(escape());
      } else {
        copy(1);
      }
    }
    copy(1);
    return {};
  }
  // {2}, {2,} and {2,5}: RE2 takes anything else for plain text.
  Status times() {
    const std::size_t end = left_.find('}');
    const std::string_view inside = left_.substr(1, end == left_.npos ? end : end - 1);
    const std::size_t comma = std::min(inside.find(','), inside.size());
    const auto least = number(inside.substr(0, comma));
    const std::string_view second = inside.substr(std::min(comma + 1, inside.size()));
    const auto most = second.empty() ? least : number(second);
    if (end == left_.npos || !least || !most || *most < *least) {
      return unusable("{ wants one number, or two in order, and }");
    }
    if (*most > count_max_ && *most <= re2_count_max) {
      out_ += "{" + std::to_string(std::min(*least, count_max_)) + ",}";
      left_.remove_prefix(end + 1);
    } else {
      copy(end + 1);
    }
    how_greedy();
    return {};
  }
  // All that is too large is the same: RE2 refuses it.
  static std::optional<std::uint32_t> number(std::string_view text) {
    constexpr std::uint32_t large = 1'000'000;
    std::uint32_t value = 0;
    for (const char c : text) {
      if (c < '0' || c > '9') {
        return std::nullopt;
      }
      value = std::min(value * 10 + static_cast<std::uint32_t>(c - '0'), large);
    }
    return text.empty() ? std::nullopt : std::optional(value);
  }

  std::string_view left_;
  std::uint32_t count_max_;
  std::string out_;
  int repetitions_ = 0;
};

// Its texts repeat the pattern.
std::string shortened(std::string text) {
  constexpr std::size_t size_max = 200;
  if (text.size() > size_max) {
    std::size_t end = size_max;
    while ((static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) {
      --end;  // not within a character
    }
    text.resize(end);
    text += "...";
  }
  return text;
}

// too_large: it is valid, but needs more than `memory_max`.
Result<std::unique_ptr<re2::RE2>> compiled(
    const std::string& pattern, std::uint32_t count_max,
    std::uint64_t memory_max = limits::pattern_memory.value) {
  if (pattern.size() > limits::pattern_size.value) {
    return unusable(limits::past(limits::pattern_size));
  }
  SYNOD_TRY_ASSIGN(const std::string text, JavaReader(pattern, count_max).read());
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(static_cast<std::int64_t>(memory_max));
  auto program = std::make_unique<re2::RE2>(text, options);
  if (program->error_code() == re2::RE2::ErrorPatternTooLarge) {
    return Error{ErrorCode::too_large, limits::past(limits::pattern_memory)};
  }
  if (program->error_code() == re2::RE2::ErrorRepeatSize) {
    return unusable(limits::past(limits::pattern_memory));
  }
  if (!program->ok()) {
    return unusable(shortened(program->error()));
  }
  return program;
}

}  // namespace

struct Patterns::Known {
  std::unique_ptr<re2::RE2> program;  // null: it cannot be used
  std::uint32_t count_max = 0;        // with which it was compiled; 0: it is not
  std::map<std::string, bool> answers;
};

Patterns::Patterns() = default;
Patterns::~Patterns() = default;

std::optional<std::string> Patterns::wrong_with(const std::string& pattern, std::size_t* work) {
  const bool is_whole = work == nullptr || *work < instructions_checked_max;
  const auto program = is_whole ? compiled(pattern, re2_count_max) : compiled(pattern, 1, 1024);
  if (work != nullptr) {
    *work +=
        program ? static_cast<std::size_t>((*program)->ProgramSize()) : instructions_checked_max;
  }
  return program || (!is_whole && program.error().code == ErrorCode::too_large)
             ? std::nullopt
             : std::optional(program.error().message);
}

void Patterns::compile(const std::string& pattern, std::uint32_t count_max, Known* known) {
  if (instructions_ >= instructions_kept_max) {
    instructions_ = 0;
    for (auto& [text, other] : known_) {
      if (std::exchange(other->program, nullptr) != nullptr) {
        other->count_max = 0;
      }
    }
  }
  auto program = compiled(pattern, count_max);
  known->count_max = count_max;
  known->program = program ? std::move(*program) : nullptr;
  instructions_ += known->program ? static_cast<std::size_t>(known->program->ProgramSize()) : 0;
}

std::optional<bool> Patterns::match(const std::string& pattern, const std::string& value) {
  auto known = known_.find(pattern);
  if (known == known_.end()) {
    if (known_.size() >= patterns_kept_max) {
      known_.clear();
      instructions_ = 0;
    }
    known = known_.emplace(pattern, std::make_unique<Known>()).first;
  }
  Known& one = *known->second;
  if (const auto before = one.answers.find(value); before != one.answers.end()) {
    return before->second;
  }
  if (const auto needed = static_cast<std::uint32_t>(
          std::min<std::size_t>(std::bit_ceil(value.size() + 1), re2_count_max));
      one.count_max < needed) {
    compile(pattern, needed, &one);
  }
  if (one.program == nullptr) {
    return std::nullopt;
  }
  const bool matches = re2::RE2::FullMatch(value, *one.program);
  if (one.answers.size() >= answers_kept_max) {
    one.answers.clear();
  }
  if (value.size() <= value_kept_size_max) {
    one.answers.emplace(value, matches);
  }
  return matches;
}

}  // namespace synod::services
