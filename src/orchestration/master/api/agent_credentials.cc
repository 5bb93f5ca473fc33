#include "orchestration/master/api/agent_credentials.h"

#include <fmt/format.h>

#include <map>

namespace synod::master {

namespace {

std::string some_agents(const std::vector<std::string>& names) {
  constexpr std::size_t named_max = 3;
  std::string text = names.size() == 1 ? "agent " : "agents ";
  for (std::size_t i = 0; i < names.size() && i < named_max; ++i) {
    text += (i == 0 ? "" : ", ") + names[i];
  }
  return names.size() > named_max ? fmt::format("{} and {} more", text, names.size() - named_max)
                                  : text;
}

}  // namespace

bool needs_node_credential(const Options& options, const access::Book* book) {
  return options.tls.enabled() ||
         (book != nullptr && book->state == access::State::on && options.join_token.empty());
}

std::vector<Notice> agent_credential_notices(const NoticeFacts& facts) {
  if (facts.picture == nullptr || !needs_node_credential(facts.options, facts.book)) {
    return {};
  }
  std::map<core::AgentId, std::string> names;
  for (const auto& agent : facts.picture->view->agents) {
    names[agent->id] = core::shown_name(*agent->info);
  }
  std::map<std::string, std::vector<std::string>> by_credential;
  for (const auto& [id, credential] : facts.picture->unverified_agents) {
    const auto name = names.find(id);
    by_credential[credential].push_back(credential.empty() || name == names.end() ? id.value
                                                                                  : name->second);
  }
  std::vector<Notice> notices;
  for (const auto& [credential, agents] : by_credential) {
    if (credential.empty()) {
      notices.push_back({"agent_unverified",
                         fmt::format("a user could register as {}, not seen since the upgrade",
                                     some_agents(agents)),
                         "start it, or mark it gone (MARK_AGENT_GONE)"});
    } else {
      notices.push_back(
          {"agent_certificate",
           fmt::format("{} registered with a user's credential ({}), whose holder can do the same",
                       some_agents(agents), credential),
           facts.options.tls.enabled()
               ? "make a node certificate by `synod tls init HOST,ADDRESS`, and restart the agent "
                 "with it as --tls"
               : "restart it as root or as the master's user"});
    }
  }
  return notices;
}

}  // namespace synod::master
