#include "cli/projects/image_pulls.h"

#include <fmt/format.h>

#include "cli/client/waiting.h"
#include "server/config/escaped_output.h"

namespace synod::cli {
namespace {

constexpr std::size_t pulls_at_once = 8;
constexpr Duration pull_answer_timeout = Duration::seconds(10);
constexpr Duration progress_interval = Duration::seconds(2);

struct RunningPull {
  std::string id = {};
  std::string shown = {};  // its last progress line
};

Result<json::Value> ask_about_pull(Session& session, const std::string& master,
                                   const std::string& group, const ImageOnAgent& pull,
                                   const std::string& id) {
  http::Request request;
  request.method = id.empty() ? "POST" : "GET";
  request.body = id.empty() ? pull.login : "";
  request.target = fmt::format(
      "/synod/v1/agents/{}/synod/v1/pulls?group={}&{}", pull.agent_id, http::percent_encode(group),
      id.empty()
          ? fmt::format("image={}&refresh={}", http::percent_encode(pull.image), pull.refreshes)
          : "id=" + http::percent_encode(id));
  SYNOD_TRY_ASSIGN(const http::Response answer,
                   session.call(master, std::move(request), pull_answer_timeout));
  if (answer.status != 200) {
    return Error{ErrorCode::refused, fmt::format("the answer was {}", answer.status)};
  }
  return json::parse(answer.body);
}

Result<std::string> outcome_of_pull(const Result<json::Value>& answer) {
  if (!answer) {
    return Error{ErrorCode::unsupported, answer.error().message};
  }
  if ((*answer)["state"].as_string() != "ready") {
    return Error{ErrorCode::not_found, std::string((*answer)["message"].as_string())};
  }
  return std::string((*answer)["digest"].as_string());
}

}  // namespace

Result<PullOutcomes> pull_images(Session& session, const std::string& master,
                                 const std::string& group, const ChangeOptions& options,
                                 const std::set<ImageOnAgent>& wanted) {
  PullOutcomes outcomes;
  std::map<ImageOnAgent, RunningPull> running;
  Waiting waiting(session, options.limit);
  Duration shown_at;
  for (auto next = wanted.begin(); next != wanted.end() || !running.empty();) {
    while (next != wanted.end() && running.size() < pulls_at_once) {
      running[*next++];
    }
    const bool shows = waiting.elapsed() - shown_at >= progress_interval;
    shown_at = shows ? waiting.elapsed() : shown_at;
    bool has_news = false;
    for (auto it = running.begin(); it != running.end();) {
      auto& [pull, state] = *it;
      const auto answer = ask_about_pull(session, master, group, pull, state.id);
      if (!answer || (*answer)["state"].as_string() != "pulling") {
        outcomes.emplace(pull, outcome_of_pull(answer));
        it = running.erase(it);
        has_news = true;
        continue;
      }
      has_news = has_news || state.id.empty();
      state.id = (*answer)["id"].as_string();
      if (const std::string_view line = (*answer)["message"].as_string();
          shows && !line.empty() && line != state.shown) {
        state.shown = line;
        stdio::println(stderr, " {}", line);
      }
      ++it;
    }
    if (session.interrupted() || (!has_news && !waiting.goes_on())) {
      return Error{
          session.interrupted() ? ErrorCode::closed : ErrorCode::timed_out,
          "the images were not pulled (" + waiting.how_it_ended() + "), and nothing was changed"};
    }
  }
  return outcomes;
}

}  // namespace synod::cli
