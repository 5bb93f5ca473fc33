#include "orchestration/mesos/member_order.h"

#include "platform/json/value.h"

namespace synod::mesos {
namespace {

bool is_member_key(std::string_view key) {
  return !key.empty() && key.size() <= 200 &&
         key.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string_view::npos;
}

}  // namespace

std::string to_text(const MemberOrder& order) {
  json::Value settings = json::Value::array();
  for (const std::string& line : order.settings) {
    settings.push(line);
  }
  return json::to_string(json::Value::object({{"key", order.key},
                                              {"removes", order.removes},
                                              {"task", order.task},
                                              {"id", order.id},
                                              {"settings", std::move(settings)},
                                              {"peer_pem", order.peer_pem},
                                              {"founds", order.founds},
                                              {"has_peers", order.has_peers},
                                              {"cpus_milli", order.cpus_milli},
                                              {"mem_max_milli", order.mem_max_milli},
                                              {"restart", order.restart}}));
}

std::string to_text(const MemberAnswer& answer) {
  return json::to_string(json::Value::object(
      {{"key", answer.key},
       {"removed", answer.removed},
       {"restart", answer.restart ? json::Value(*answer.restart) : json::Value()},
       {"was_here", answer.was_here},
       {"error", answer.error}}));
}

std::optional<MemberOrder> member_order_from(std::string_view text) {
  const json::Value json = json::parse(text).value_or({});
  MemberOrder order;
  order.key = std::string(json["key"].as_string());
  order.removes = json["removes"].as_bool();
  order.task = std::string(json["task"].as_string());
  order.id = static_cast<std::uint32_t>(json["id"].as_int());
  for (const json::Value& line : json["settings"].items()) {
    order.settings.emplace_back(line.as_string());
  }
  order.peer_pem = std::string(json["peer_pem"].as_string());
  order.founds = json["founds"].as_bool();
  order.has_peers = json["has_peers"].as_bool();
  order.cpus_milli = json["cpus_milli"].as_int();
  order.mem_max_milli = json["mem_max_milli"].as_int();
  order.restart = json["restart"].as_int();
  return is_member_key(order.key) ? std::optional(order) : std::nullopt;
}

std::optional<MemberAnswer> member_answer_from(std::string_view text) {
  const json::Value json = json::parse(text).value_or({});
  MemberAnswer answer{std::string(json["key"].as_string()), json["removed"].as_bool(), std::nullopt,
                      std::string(json["error"].as_string()), json["was_here"].as_bool()};
  if (json["restart"].is_number()) {
    answer.restart = json["restart"].as_int();
  }
  return is_member_key(answer.key) ? std::optional(answer) : std::nullopt;
}

}  // namespace synod::mesos
