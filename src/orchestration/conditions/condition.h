// Something that is wrong with an object, and the objects themselves.
//
// Format   docs/conditions.md.
// Threads  plain values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/json/value.h"

namespace synod::conditions {

enum class Severity : std::uint8_t { critical, warning, info };
const char* name_of(Severity severity);

struct Condition {
  std::string code;
  Severity severity = Severity::warning;
  bool degrades = true;  // the cluster is not Healthy meanwhile
  std::string kind;
  std::string object;  // empty: the kind as a whole
  std::string path;    // whoever may see this path sees the condition; empty: everybody
  std::string cause;
  std::string advice;

  // Stays the same while it lasts, unlike its texts.
  std::string key() const { return code + " " + object; }
  friend bool operator==(const Condition&, const Condition&) = default;
};
using Conditions = std::vector<Condition>;

json::Value to_json(const Condition& condition);
json::Value to_json(const Conditions& conditions);
Condition condition_from(const json::Value& json);

// The first `count`, by severity. Within one, namespaces take turns, so that none hides the others.
Conditions most_urgent(const Conditions& all, std::size_t count);

struct Object {
  std::string name;
  std::string path;  // as for a condition
  std::string state;
  std::string summary = {};
  std::map<std::string, std::string> labels = {};
  std::vector<std::string> references = {};  // "KIND/NAME"
  Conditions conditions = {};
};
json::Value to_json(const Object& object);

// Labels are selected by "a=b,c!=d,e,!f".
bool is_selector(std::string_view selector);
bool selects(std::string_view selector, const json::Value& labels);

}  // namespace synod::conditions
