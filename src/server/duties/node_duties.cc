#include "server/duties/node_duties.h"

#include <unistd.h>

#include <algorithm>

#include "platform/base/text/strings.h"
#include "server/duties/node_backups.h"
#include "server/duties/node_ingress.h"
#include "server/session/session.h"

namespace synod::cli {

NodeDuties::NodeDuties(const NodeDuty::Node& node) : lane_(node.lane) {
  all_["ingress"] = make_node_ingress(node);
  all_["backups"] = make_node_backups(node);
}

json::Value NodeDuties::report() const {
  json::Value reports = json::Value::object({{"now_ms", lane_.wall().millis}});
  for (const auto& [name, duty] : all_) {
    reports.set(name, duty->report());
  }
  return reports;
}

void NodeDuties::follow(const json::Value& orders, const std::string& host) {
  for (const auto& [name, duty] : all_) {
    if (const json::Value* order = orders.find(name)) {
      duty->follow(*order, host);
    }
  }
}

bool is_installed(const std::string& program) {
  const std::string path = own_environment()["PATH"];
  return std::ranges::any_of(text::fields(path, ":"), [&program](std::string_view directory) {
    return ::access((std::string(directory) + "/" + program).c_str(), X_OK) == 0;
  });
}

}  // namespace synod::cli
