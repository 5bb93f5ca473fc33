#include "cli/client/notices.h"

#include <fmt/format.h>

#include <set>

#include "cli/client/locate.h"
#include "cli/client/services_client.h"
#include "cli/config/typed.h"
#include "platform/http/printable.h"

namespace synod::cli {

json::Value gather_notices(Session& session, const Target& target, const ClusterView& view) {
  constexpr char notices_path[] = "/synod/v1/notices";
  constexpr std::uint16_t usual_master_port = 5050;
  json::Value all = json::Value::array();
  std::set<std::string> known;
  const auto add = [&](const Result<json::Value>& answer) {
    for (const json::Value& notice :
         answer.ok() ? (*answer)["notices"].items() : json::Value::Array()) {
      if (known.insert(json::to_string(notice)).second) {
        all.push(notice);
      }
    }
  };
  // As the caller named it, too: a socket or a tunnel may be the only way there.
  std::set<std::string> masters(target.masters.begin(), target.masters.end());
  for (const json::Value& master : view.json["masters"].items()) {
    masters.emplace(master["address"].as_string());
  }
  // One that does not stand for election is in no view. Joined machines have it at the usual port.
  for (const std::string& coordinator : target.coordinators) {
    if (const auto at = ports::parse_host_port(coordinator, 0); at.ok() && target.joined) {
      masters.insert(ports::to_string(ports::HostPort{at->host, usual_master_port}));
    }
  }
  for (const std::string& master : masters) {
    const Duration patience = Duration::millis(master == view.master_leader() ? 2000 : 300);
    add(session.get(master, notices_path, patience));
  }
  if (view.subscribed("synod-services")) {
    if (const auto scheduler = leading_services(session, target); scheduler.ok()) {
      add(session.get(*scheduler, notices_path, Duration::millis(300)));
    }
  }
  return all;
}

std::string notice_lines(const json::Value& notices) {
  std::string lines;
  for (const json::Value& notice : notices.items()) {
    lines += fmt::format(" security {}:  {}\n", http::printable(notice["text"].as_string()),
                         as_typed(std::string(notice["step"].as_string())));
  }
  return lines;
}

}  // namespace synod::cli
