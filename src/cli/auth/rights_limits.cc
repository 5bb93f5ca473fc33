#include "cli/auth/rights_limits.h"

#include <algorithm>
#include <cstdio>

#include "cli/client/cluster_view.h"
#include "cli/client/notices.h"
#include "cli/client/rights_client.h"
#include "cli/client/services_client.h"
#include "cli/config/commands.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr char limit_form[] = "synod acl limit /shop run_as=shop-user host_paths=/srv/shop:ro";

// "a,b" as a list, "" as an empty one.
Json list_of(const std::string& text) {
  Json list = Json::array();
  for (const std::string_view item : text::fields(text, ",")) {
    list.push(std::string(item));
  }
  return list;
}

std::string in_words(const Json& value) {
  if (value.is_string()) {
    return std::string(value.as_string());
  }
  if (!value.is_array()) {
    return value.as_bool() ? "yes" : "no";
  }
  std::string text;
  for (const Json& item : value.items()) {
    text += (text.empty() ? "" : ",") + std::string(item.as_string());
  }
  return text.empty() ? "none" : text;
}

}  // namespace

Result<Json> limits_of_words(const std::vector<std::string>& words) {
  if (words.size() < 3) {
    return Error{ErrorCode::invalid_argument,
                 "limit needs a namespace and at least one NAME=VALUE"};
  }
  Json wish = Json::object({{"place", access::place_of_app(words[1])}});
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    const std::string name = words[i].substr(0, equals);
    const std::string value = equals == std::string::npos ? "" : words[i].substr(equals + 1);
    const bool is_answer = name == "root" || name == "privileged";
    const bool is_list =
        name == "capabilities" || name == "host_paths" || name == "ports" || name == "roles";
    if (equals == std::string::npos || (!is_answer && !is_list && name != "run_as")) {
      return Error{ErrorCode::invalid_argument,
                   "\"" + words[i] +
                       "\" is not a limit: use run_as=USER, root=yes|no, privileged=yes|no, "
                       "capabilities=NAME,..., host_paths=PATH[:ro],..., ports=PORT[-PORT],... and "
                       "roles=ROLE,..."};
    }
    if (is_answer && value != "yes" && value != "no") {
      return Error{ErrorCode::invalid_argument, name + " must be yes or no, not \"" + value + "\""};
    }
    if (name == "run_as" && value.empty()) {
      return Error{ErrorCode::invalid_argument,
                   "run_as must be a user name, or \"own\" for a dedicated UID"};
    }
    wish.set(name, is_answer                          ? Json(value == "yes")
                   : !is_list                         ? Json(value)
                   : value == "none" || value.empty() ? Json::array()
                                                      : list_of(value));
  }
  return wish;
}

int set_limits(Session& session, const Target& target, const std::vector<std::string>& words,
               bool as_json) {
  const auto wish = limits_of_words(words);
  if (!wish.ok()) {
    return fail("rights", wish.error(), limit_form);
  }
  const auto done = ask_rights(session, target, "POST", "/synod/v1/rights/limits", *wish);
  const auto now = done.ok() ? ask_rights(session, target, "GET", "/synod/v1/rights") : done;
  if (!now.ok()) {
    return fail("rights", now.error());
  }
  const std::string place((*wish)["place"].as_string());
  Json one = Json::object({{"place", place}});
  for (const Json& limits : (*now)["limits"].items()) {
    one = limits["place"].as_string() == place ? limits : one;
  }
  if (as_json) {
    print_json(one);
  } else {
    print_limits(Json::object({{"limits", Json::array().push(one)}}));
    std::printf(" running tasks keep the settings they were started with\n");
  }
  return exit_success;
}

void print_limits(const Json& answer) {
  std::vector<std::vector<std::string>> rows;
  for (const Json& limits : answer["limits"].items()) {
    std::string text;
    for (const auto& [name, value] : limits.members()) {
      if (name != "place") {
        text += (text.empty() ? "" : " ") + name + "=" + in_words(value);
      }
    }
    rows.push_back({std::string(limits["place"].as_string()), text});
  }
  if (!rows.empty()) {
    std::printf(
        " task privileges by namespace\n"
        "%s",
        table(rows).c_str());
  }
}

void print_beyond(Session& session, const Target& target) {
  http::Request request;
  request.target = "/synod/v1/rights/beyond";
  const auto answer = call_services(session, target, std::move(request));
  const auto json =
      answer.ok() && answer->status == 200 ? json::parse(answer->body) : Result<Json>(Error{});
  const auto& found = json.ok() ? (*json)["beyond"].items() : Json::Array();
  if (!found.empty()) {
    std::printf(" with access control on, these could not restart unchanged:\n");
  }
  for (const Json& one : found) {
    std::printf("   %s: %s\n", std::string(one["place"].as_string()).c_str(),
                std::string(one["why"].as_string()).c_str());
  }
}

void print_root_notices(Session& session, const Target& target, const std::string& token) {
  if (!token.empty()) {
    Proof proof;
    proof.token = token;
    session.show(proof);
  }
  const auto answer = ask_rights(session, target, "GET", "/synod/v1/notices");
  if (!answer.ok()) {
    std::fprintf(stderr, " cannot determine what still runs as root (%s); synod status lists it\n",
                 answer.error().message.c_str());
    return;
  }
  Json notices = Json::array();
  for (const Json& notice : (*answer)["notices"].items()) {
    if (notice["id"].as_string().starts_with("root_")) {
      notices.push(notice);
    }
  }
  std::fputs(notice_lines(notices).c_str(), stderr);
}

}  // namespace synod::cli
