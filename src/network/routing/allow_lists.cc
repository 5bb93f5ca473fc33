#include "network/routing/allow_lists.h"

#include <algorithm>

#include "platform/base/text/strings.h"

namespace synod::routing {
namespace {

// Whether the open rule may take precedence over one with an allow list.
bool may_be_exception(const Rule& open, const HttpRoute& route) {
  const auto covers_it = [&open](const Match& restricted) {
    return std::ranges::any_of(open.matches, [&restricted](const Match& one) {
      return text::to_lower(one.path + "/").starts_with(text::to_lower(restricted.path));
    });
  };
  return std::ranges::any_of(route.rules, [&covers_it](const auto& rule) {
    return !rule->allowed_clients.empty() && std::ranges::any_of(rule->matches, covers_it);
  });
}

}  // namespace

std::string allow_lists_name(const std::string& name) {
  constexpr std::size_t kept_size_max = 233;  // a name has at most 253 characters
  return name.substr(0, name.find('/') + 1 + kept_size_max) + ".pending-allow-lists";
}

json::Value allow_lists_of(const HttpRoute& route, const json::Value& definition) {
  using Json = json::Value;
  const Json everybody = Json::array().push("0.0.0.0/0").push("::/0");
  Json rules = Json::array();
  for (const bool is_open : {false, true}) {  // an allow list wins a tie
    for (std::size_t i = 0; i < route.rules.size(); ++i) {
      const Rule& rule = *route.rules[i];
      const Json& written = definition["spec"]["rules"].items()[i];
      if (rule.allowed_clients.empty() == is_open && (!is_open || may_be_exception(rule, route))) {
        rules.push(Json::object({{"matches", written["matches"].items()},
                                 {"allowFrom", is_open ? everybody : written["allowFrom"]}}));
      }
    }
  }
  if (rules.items().empty()) {
    return {};
  }
  const std::string name = allow_lists_name(route.name);
  return Json(definition)
      .set("metadata", Json(definition["metadata"]).set("name", name.substr(name.find('/') + 1)))
      .set("spec", Json(definition["spec"]).set("rules", rules));
}

}  // namespace synod::routing
