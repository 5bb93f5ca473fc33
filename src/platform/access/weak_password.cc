#include "platform/access/weak_password.h"

#include <algorithm>
#include <array>

#include "platform/base/text/strings.h"

namespace synod::access {
namespace {

// Characters that must be left once everything predictable is counted as one.
constexpr std::size_t unpredictable_min = 6;
constexpr std::size_t digits_only_min = 12;  // dates and telephone numbers are shorter
constexpr std::size_t pattern_min = 3;

constexpr std::array<std::string_view, 9> sequences{"abcdefghijklmnopqrstuvwxyz",
                                                    "01234567890",
                                                    "qwertyuiop",
                                                    "qwertzuiop",
                                                    "azertyuiop",
                                                    "asdfghjkl",
                                                    "zxcvbnm",
                                                    "1qaz2wsx3edc4rfv",
                                                    "1q2w3e4r5t6y"};

constexpr std::string_view common_words[] = {
    "password", "passwort", "passwd",   "admin",    "administrator", "root",     "secret",
    "welcome",  "letmein",  "changeme", "default",  "login",         "test",     "guest",
    "user",     "master",   "iloveyou", "sunshine", "princess",      "football", "baseball",
    "superman", "batman",   "starwars", "dragon",   "monkey",        "shadow",   "computer",
    "internet", "trustno",  "whatever", "michael",  "jennifer",      "summer",   "winter",
    "spring",   "autumn",   "hello",    "synod",    "mesos",         "marathon", "zookeeper",
    "cluster"};

bool is_decimal(char c) { return c >= '0' && c <= '9'; }

// "p@ssw0rd" begins with "password".
bool begins_with_word(std::string_view text, std::string_view word) {
  constexpr std::string_view typed = "@4310$571";
  constexpr std::string_view meant = "aaeiosstl";
  const auto stands_for = [&](char letter, char c) {
    for (std::size_t i = 0; i < typed.size(); ++i) {
      if (typed[i] == c && meant[i] == letter) {
        return true;
      }
    }
    return letter == c;
  };
  return text.size() >= word.size() &&
         std::equal(word.begin(), word.end(), text.begin(), stands_for);
}

// How many characters from `at` on follow a pattern: a word, a sequence, or what came before.
std::size_t predictable_at(std::string_view text, std::size_t at, std::string_view name) {
  const std::string_view rest = text.substr(at);
  std::size_t longest = begins_with_word(rest, name) ? name.size() : 0;
  for (const std::string_view word : common_words) {
    longest = begins_with_word(rest, word) ? std::max(longest, word.size()) : longest;
  }
  if (rest.size() >= 4 && (rest.starts_with("19") || rest.starts_with("20")) &&
      is_decimal(rest[2]) && is_decimal(rest[3])) {
    longest = std::max<std::size_t>(longest, 4);  // a year
  }
  for (std::size_t size = longest + 1; size <= rest.size(); ++size) {
    const std::string_view part = rest.substr(0, size);
    const std::string backwards(part.rbegin(), part.rend());
    const auto holds = [&](std::string_view sequence) {
      return sequence.contains(part) || sequence.contains(backwards);
    };
    if (text.find(part) == at && std::none_of(sequences.begin(), sequences.end(), holds)) {
      break;
    }
    longest = size;
  }
  return longest;
}

}  // namespace

std::optional<std::string> why_weak(std::string_view password, std::string_view name) {
  if (password.size() < digits_only_min &&
      std::all_of(password.begin(), password.end(), is_decimal)) {
    return "this password is easy to guess: it is a short number. Use a few unrelated words";
  }
  const std::string text = text::to_lower(password);
  const std::string own = text::to_lower(name);
  std::size_t unpredictable = 0;
  for (std::size_t at = 0; at < text.size(); ++unpredictable) {
    const std::size_t pattern = predictable_at(text, at, own);
    at += pattern >= pattern_min ? pattern : 1;
  }
  if (unpredictable < unpredictable_min) {
    return "this password is easy to guess: it is mostly a common word, the user's name, a "
           "sequence or a repetition. Use a few unrelated words";
  }
  return std::nullopt;
}

}  // namespace synod::access
