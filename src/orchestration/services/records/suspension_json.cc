#include "orchestration/services/records/suspension_json.h"

namespace synod::services {

void write_suspensions(const core::Record& record, json::Value* json) {
  if (record.suspensions.empty()) {
    return;
  }
  json::Value all = json::Value::object();
  for (const auto& [operation, one] : record.suspensions) {
    json::Value::Array instances(one.instances.begin(), one.instances.end());
    all.append_member(operation, json::Value::object({{"instances", std::move(instances)},
                                                      {"reason", one.reason},
                                                      {"half_done", one.is_half_done},
                                                      {"count", one.count}}));
  }
  json->set("suspensions", std::move(all));
}

void read_suspensions(const json::Value& json, core::Record* record) {
  for (const auto& [operation, stored] : json["suspensions"].members()) {
    core::Suspension& one = record->suspensions[operation];
    for (const json::Value& instance : stored["instances"].items()) {
      one.instances.insert(static_cast<std::uint32_t>(instance.as_int()));
    }
    one.reason = stored["reason"].as_string();
    one.is_half_done = stored["half_done"].as_bool();
    one.count = static_cast<std::uint32_t>(stored["count"].as_int());
  }
}

}  // namespace synod::services
