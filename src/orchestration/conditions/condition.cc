#include "orchestration/conditions/condition.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "platform/base/text/strings.h"

namespace synod::conditions {
namespace {

struct Term {
  std::string_view key;
  std::optional<std::string_view> value;
  bool is_negated = false;
};

Term term_of(std::string_view text) {
  text = text::trim(text);
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) {
    return {text.substr(text.starts_with('!') ? 1 : 0), std::nullopt, text.starts_with('!')};
  }
  const bool is_negated = text.substr(0, equals).ends_with('!');
  return {text::trim(text.substr(0, equals - (is_negated ? 1 : 0))),
          text::trim(text.substr(equals + (text.substr(equals).starts_with("==") ? 2 : 1))),
          is_negated};
}

}  // namespace

const char* name_of(Severity severity) {
  return severity == Severity::critical  ? "critical"
         : severity == Severity::warning ? "warning"
                                         : "info";
}

json::Value to_json(const Condition& condition) {
  return json::Value::object({{"code", condition.code},
                              {"severity", name_of(condition.severity)},
                              {"degrades", condition.degrades},
                              {"kind", condition.kind},
                              {"object", condition.object},
                              {"path", condition.path},
                              {"cause", condition.cause},
                              {"advice", condition.advice}});
}

json::Value to_json(const Conditions& conditions) {
  json::Value list = json::Value::array();
  for (const Condition& one : conditions) {
    list.push(to_json(one));
  }
  return list;
}

Condition condition_from(const json::Value& json) {
  const auto text = [&json](const char* name) { return std::string(json[name].as_string()); };
  const Severity severity = text("severity") == "critical" ? Severity::critical
                            : text("severity") == "info"   ? Severity::info
                                                           : Severity::warning;
  return {text("code"),  severity,       json["degrades"].as_bool(),
          text("kind"),  text("object"), text("path"),
          text("cause"), text("advice")};
}

Conditions most_urgent(const Conditions& all, std::size_t count) {
  std::map<std::pair<Severity, std::string>, std::size_t> turns;
  std::vector<std::tuple<Severity, std::size_t, std::size_t>> order;
  order.reserve(all.size());
  for (const Condition& one : all) {
    const std::size_t turn = turns[{one.severity, one.path.substr(0, one.path.find('/', 1))}]++;
    order.emplace_back(one.severity, turn, order.size());
  }
  std::ranges::sort(order);
  Conditions first(std::min(count, all.size()));
  for (std::size_t i = 0; i < first.size(); ++i) {
    first[i] = all[std::get<2>(order[i])];
  }
  return first;
}

json::Value to_json(const Object& object) {
  json::Value labels = json::Value::object();
  for (const auto& [key, value] : object.labels) {
    labels.append_member(key, value);
  }
  return json::Value::object(
      {{"name", object.name},
       {"path", object.path},
       {"state", object.state},
       {"summary", object.summary},
       {"labels", std::move(labels)},
       {"references", json::Value::Array(object.references.begin(), object.references.end())},
       {"conditions", to_json(object.conditions)}});
}

bool is_selector(std::string_view selector) {
  return std::ranges::all_of(text::fields(selector, ","), [](std::string_view text) {
    const std::string_view key = term_of(text).key;
    return !key.empty() && key.find_first_of(" !()<>") == std::string_view::npos;
  });
}

bool selects(std::string_view selector, const json::Value& labels) {
  return std::ranges::all_of(text::fields(selector, ","), [&labels](std::string_view text) {
    const Term term = term_of(text);
    const json::Value* label = labels.find(term.key);
    return (label != nullptr && (!term.value || label->as_string() == *term.value)) !=
           term.is_negated;
  });
}

}  // namespace synod::conditions
