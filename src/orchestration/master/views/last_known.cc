#include "orchestration/master/views/last_known.h"

#include <algorithm>

#include "orchestration/master/views/overview.h"
#include "platform/json/value.h"

namespace synod::master {

namespace {

constexpr std::size_t known_size_max = 64 << 20;

}  // namespace

std::string number_of_rows(const std::string& rows) {
  constexpr std::string_view head = "{\"number\":\"";
  const std::size_t end = rows.starts_with(head) ? rows.find('"', head.size()) : std::string::npos;
  return end == std::string::npos ? "" : rows.substr(head.size(), end - head.size());
}

std::string as_it_was(const std::string& rows, const std::string& trouble,
                      const std::vector<CoordinatorView>& coordinators) {
  auto known = json::parse(rows, {.size_bytes_max = known_size_max, .values_max = SIZE_MAX});
  if (!known) {
    return "";
  }
  const WallTime at{(*known)["now_at_ms"].as_int()};
  json::Value set = (*known)["set"];
  json::Value facts = set["facts"];
  facts.set("health",
            json::Value::object({{"ok", false},
                                 {"trouble", trouble},
                                 {"text", "Attention: " + trouble +
                                              ". Tasks keep running; this is the state as of " +
                                              exact_clock_text(at)}}));
  json::Value quorum = facts["quorum"];
  json::Value servers = set["coordinators"];
  std::uint64_t alive = 0;
  for (const CoordinatorView& server : coordinators) {
    alive += server.state != "unreachable" && server.state != "electing" ? 1 : 0;
    json::Value row = servers[ports::to_string(server.endpoint)];
    if (row.is_object()) {
      servers.set(ports::to_string(server.endpoint), row.set("state", server.state));
    }
  }
  facts.set("quorum", quorum.set("alive", alive).set("leader", ""));
  set.set("coordinators", std::move(servers)).set("facts", std::move(facts));
  return json::to_string(known->set("set", std::move(set)));
}

}  // namespace synod::master
