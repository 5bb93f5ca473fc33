#include "orchestration/services/placement/constraints.h"
#include "platform/base/text/strings.h"

#include <algorithm>
#include <array>
#include <utility>

namespace synod::services::placement {
namespace {

using Operator = Constraint::Operator;

constexpr std::array<std::pair<Operator, const char*>, 7> operators = {{
    {Operator::unique, "UNIQUE"},
    {Operator::cluster, "CLUSTER"},
    {Operator::group_by, "GROUP_BY"},
    {Operator::like, "LIKE"},
    {Operator::unlike, "UNLIKE"},
    {Operator::max_per, "MAX_PER"},
    {Operator::is, "IS"},
}};

std::optional<std::uint32_t> count_from(const std::string& text) {
  if (text.empty() || text.size() > 7 ||
      text.find_first_not_of("0123456789") != std::string::npos) {
    return std::nullopt;
  }
  return static_cast<std::uint32_t>(std::stoul(text));
}

// A number in thousandths, as attributes are compared: "2.5" is "2.500".
std::optional<std::int64_t> milli_from(std::string_view text) {
  const bool negative = text.starts_with('-');
  text.remove_prefix(negative ? 1 : 0);
  std::int64_t value = 0;
  int decimals = -1;
  std::size_t digits = 0;
  for (const char c : text) {
    if (c == '.' && decimals < 0) {
      decimals = 0;
    } else if (c < '0' || c > '9' || ++digits > 15) {
      return std::nullopt;
    } else if (decimals < 3) {
      value = value * 10 + (c - '0');
      decimals += decimals < 0 ? 0 : 1;
    }
  }
  for (int i = std::max(decimals, 0); i < 3; ++i) {
    value *= 10;
  }
  return digits == 0 ? std::nullopt : std::optional(negative ? -value : value);
}

bool is_same(const std::string& a, const std::string& b) {
  const auto number = milli_from(a);
  return a == b || (number && number == milli_from(b));
}

// No instance there yet; or as few as anywhere, once `least` values are in use.
bool evens_out(const std::string& value, const Spread& spread, std::uint32_t least) {
  const auto here = spread.find(value);
  if (here == spread.end()) {
    return true;
  }
  return spread.size() >= least && std::all_of(spread.begin(), spread.end(), [&](const auto& one) {
           return one.second >= here->second;
         });
}

}  // namespace

const char* to_string(Operator op) {
  return std::find_if(operators.begin(), operators.end(),
                      [op](const auto& one) { return one.first == op; })
      ->second;
}

std::optional<Operator> operator_from(std::string_view name) {
  const std::string upper = text::to_upper(name);
  for (const auto& [op, known] : operators) {
    if (upper == known) {
      return op;
    }
  }
  return std::nullopt;
}

std::optional<std::string> wrong_with(const Constraint& constraint) {
  const std::string name = to_string(constraint.op);
  switch (constraint.op) {
    case Operator::unique:
      return constraint.value.empty() ? std::nullopt
                                      : std::optional(name + " does not accept a value");
    case Operator::cluster: return std::nullopt;
    case Operator::is:
      return !constraint.value.empty() ? std::nullopt : std::optional(name + " needs a value");
    case Operator::group_by:
      return constraint.value.empty() || count_from(constraint.value)
                 ? std::nullopt
                 : std::optional(name + " takes a whole number");
    case Operator::max_per:
      return count_from(constraint.value) ? std::nullopt
                                          : std::optional(name + " needs a whole number");
    case Operator::like:
    case Operator::unlike:
      return !constraint.value.empty() ? std::nullopt
                                       : std::optional(name + " needs a regular expression");
  }
  return std::nullopt;
}

bool suits(const Constraint& constraint, const std::string* value, const Spread& spread,
           const Matches& matches) {
  if (value == nullptr) {
    return constraint.op == Operator::unlike;
  }
  const auto here = spread.find(*value);
  switch (constraint.op) {
    case Operator::unique: return here == spread.end();
    case Operator::cluster:
      return constraint.value.empty() ? spread.empty() || here != spread.end()
                                      : *value == constraint.value;
    case Operator::is: return is_same(*value, constraint.value);
    case Operator::group_by:
      return evens_out(*value, spread, count_from(constraint.value).value_or(0));
    case Operator::max_per:
      return here == spread.end() || here->second < count_from(constraint.value).value_or(0);
    case Operator::like:
    case Operator::unlike: {
      const std::optional<bool> like =
          matches ? matches(constraint.value, *value) : constraint.value == *value;
      return like && *like == (constraint.op == Operator::like);
    }
  }
  return false;
}

}  // namespace synod::services::placement
