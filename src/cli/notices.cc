#include "cli/notices.h"

#include <fmt/format.h>

#include <set>

#include "cli/typed.h"

namespace synod::cli {

json::Value gather_notices(Session& session, const Target& target, const ClusterView& view) {
  constexpr char notices_path[] = "/synod/v1/notices";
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
  for (const std::string& master : masters) {
    const Duration patience = Duration::millis(master == view.master_leader() ? 2000 : 300);
    add(session.get(master, notices_path, patience));
  }
  return all;
}

std::string notice_lines(const json::Value& notices) {
  std::string lines;
  for (const json::Value& notice : notices.items()) {
    lines += fmt::format(" security {}:  {}\n", notice["text"].as_string(),
                         as_typed(std::string(notice["step"].as_string())));
  }
  return lines;
}

}  // namespace synod::cli
