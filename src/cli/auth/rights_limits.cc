#include "cli/auth/rights_limits.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cli/client/notices.h"
#include "platform/access/rights.h"
#include "platform/base/text/strings.h"
#include "server/calls/rights_client.h"
#include "server/calls/services_client.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/session/cluster_view.h"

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
  if (value.is_number()) {
    return std::to_string(value.as_int());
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

bool has_item(const Json& list, const Json& item) {
  return std::ranges::contains(list.items(), item);
}

Json limits_at(const Json& rights, const std::string& place) {
  for (const Json& limits : rights["limits"].items()) {
    if (limits["place"].as_string() == place) {
      return limits;
    }
  }
  return Json::object({{"place", place}});
}

// The API replaces whole lists, so "ports+" becomes "ports" with what is there.
Result<Json> with_additions(const Json& wish, const Json& before) {
  const std::string place(wish["place"].as_string());
  Json whole = Json::object();
  for (const auto& [key, value] : wish.members()) {
    if (!key.ends_with('+')) {
      whole.set(key, value);
      continue;
    }
    const std::string name = key.substr(0, key.size() - 1);
    Json list = whole.find(name) != nullptr ? *whole.find(name) : before[name];
    if (list.is_null() && place != access::top_of(place)) {
      return Error{ErrorCode::invalid_argument,
                   place + " inherits all " + name + " of the path above; add them there"};
    }
    list = list.is_null() ? Json::array() : list;
    for (const Json& item : value.items()) {
      if (!has_item(list, item)) {
        list.push(item);
      }
    }
    whole.set(name, list);
  }
  return whole;
}

void warn_of_removed_items(const Json& before, const Json& whole) {
  for (const auto& [name, list] : whole.members()) {
    Json removed = Json::array();
    for (const Json& item : before[name].items()) {
      if (!has_item(list, item)) {
        removed.push(item);
      }
    }
    if (!removed.items().empty() && name != "allow_from" && name != "reaches") {
      stdio::println(stderr,
                     " warning: {} no longer lists {}, and apps that need it may not start again; "
                     "{}+= adds to the list",
                     name, in_words(removed), name);
    }
  }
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
    const std::string key = words[i].substr(0, equals);
    const bool adds = key.ends_with('+');
    const std::string name = key.substr(0, key.size() - (adds ? 1 : 0));
    const std::string value = equals == std::string::npos ? "" : words[i].substr(equals + 1);
    if (key == "secrets_mib") {
      wish.set(key, value == "none" ? Json() : json::parse(value).value_or(Json(value)));
      continue;
    }
    const bool is_answer = name == "root" || name == "privileged" || name == "userns";
    const bool is_list = name == "capabilities" || name == "host_paths" || name == "ports" ||
                         name == "roles" || name == "allow_from" || name == "reaches";
    if (equals == std::string::npos || (!is_answer && !is_list && name != "run_as")) {
      return Error{ErrorCode::invalid_argument,
                   "\"" + words[i] +
                       "\" is not a limit: use run_as=USER, root=yes|no, privileged=yes|no, "
                       "capabilities=NAME,..., host_paths=PATH[:ro],..., ports=PORT[-PORT],..., "
                       "roles=ROLE,..., userns=yes|no, allow_from=FROM[:PORT],..., "
                       "reaches=TO,... and secrets_mib=N"};
    }
    if (adds && !is_list) {
      return Error{ErrorCode::invalid_argument, name + " is not a list: use =, not +="};
    }
    if (adds) {
      const std::string earlier = in_words(std::as_const(wish)[key]);
      wish.set(key, list_of(wish.find(key) == nullptr ? value : earlier + "," + value));
      continue;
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
  if (!wish) {
    return fail("rights", wish.error(), limit_form);
  }
  const std::string place((*wish)["place"].as_string());
  const auto earlier = ask_rights(session, target, "GET", "/synod/v1/rights");
  const Json before = earlier ? limits_at(*earlier, place) : Json();
  const auto whole = earlier ? with_additions(*wish, before) : earlier;
  std::string route = "/synod/v1/rights/limits?add=";
  for (const auto& [key, value] : wish->members()) {
    const std::string name = key.substr(0, key.size() - 1);
    route += key.ends_with('+') && wish->find(name) == nullptr ? name + "," : "";
  }
  const auto done = whole ? ask_rights(session, target, "POST", route, *whole) : whole;
  const auto now = done ? ask_rights(session, target, "GET", "/synod/v1/rights") : done;
  if (!now) {
    return fail("rights", now.error());
  }
  warn_of_removed_items(before, *whole);
  const Json one = limits_at(*now, place);
  if (as_json) {
    print_json(one);
  } else {
    print_limits(Json::object({{"limits", Json::array().push(one)}}));
    const auto is_of_network = [](const auto& member) {
      return member.first == "place" || member.first == "allow_from" || member.first == "reaches";
    };
    if (!std::ranges::all_of(whole->members(), is_of_network)) {
      stdio::println(" running tasks keep the settings they were started with");
    }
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
    stdio::print(
        " task privileges by namespace\n"
        "{}",
        table(rows));
  }
}

void print_beyond(Session& session, const Target& target, std::FILE* out) {
  http::Request request;
  request.target = "/synod/v1/rights/beyond";
  const auto answer = call_services(session, target, std::move(request));
  const auto json =
      answer && answer->status == 200 ? json::parse(answer->body) : Result<Json>(Error{});
  Json::Array found;
  for (const char* list : {"beyond", "user_changes"}) {
    for (const Json& one : json ? (*json)[list].items() : Json::Array()) {
      found.push_back(one);
    }
  }
  if (!found.empty()) {
    stdio::println(out, " with access control on, these could not restart unchanged:");
  }
  for (const Json& one : found) {
    stdio::println(out, "   {}: {}", std::string(one["place"].as_string()),
                   std::string(one["why"].as_string()));
  }
}

void print_root_notices(Session& session, const Target& target, const std::string& token) {
  if (!token.empty()) {
    Proof proof;
    proof.token = token;
    session.show(proof);
  }
  const auto answer = ask_rights(session, target, "GET", "/synod/v1/notices");
  if (!answer) {
    stdio::println(stderr, " cannot determine what still runs as root ({}); synod status lists it",
                   answer.error().message);
    return;
  }
  Json notices = Json::array();
  for (const Json& notice : (*answer)["notices"].items()) {
    if (notice["id"].as_string().starts_with("root_")) {
      notices.push(notice);
    }
  }
  stdio::print(stderr, "{}", notice_lines(notices));
}

}  // namespace synod::cli
