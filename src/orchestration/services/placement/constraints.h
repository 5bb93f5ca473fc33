// Whether an offer suits the constraints of an app, given where its other instances are.
//
// Source   Marathon's constraints: Constraints.scala, SchedulingValidation.scala.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace synod::services::placement {

// Where instances may run, by what their agents are and by where the others are.
struct Constraint {
  enum class Operator { unique, cluster, group_by, like, unlike, max_per, is };
  std::string field;  // "hostname", "@region", "@zone", or an attribute
  Operator op = Operator::unique;
  std::string value;

  friend bool operator==(const Constraint&, const Constraint&) = default;
};

// Of an agent, by the names that constraints use.
using Attributes = std::map<std::string, std::string>;

const char* to_string(Constraint::Operator op);
// In any case; nullopt if there is none of that name.
std::optional<Constraint::Operator> operator_from(std::string_view name);

// For its author; nullopt: nothing. Whether LIKE can use its regular expression only Matches knows.
std::optional<std::string> wrong_with(const Constraint& constraint);

// How many instances have each value of the constraint's field.
using Spread = std::map<std::string, std::uint32_t>;

// Whether a regular expression matches the whole value; nullopt if it is none. A function of its
// arguments; without one, an expression matches itself alone.
using Matches =
    std::function<std::optional<bool>(const std::string& pattern, const std::string& value)>;

// `value`: the offer's; nullptr if its agent has none.
bool suits(const Constraint& constraint, const std::string* value, const Spread& spread,
           const Matches& matches);

}  // namespace synod::services::placement
