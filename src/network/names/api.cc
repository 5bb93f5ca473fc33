#include "network/names/api.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "network/names/mesos_dns.h"
#include "network/names/table_json.h"
#include "network/names/walk.h"
#include "platform/http/members.h"
#include "platform/http/printable.h"
#include "platform/json/value.h"

namespace synod::names {
namespace {

using access::Right;
using access::Where;

constexpr std::int64_t wait_usual_ms = 5 * 60'000;
constexpr std::int64_t wait_max_ms = 10 * 60'000;
constexpr std::size_t refused_followers_max = 10;
constexpr Duration refused_follower_age_max = Duration::seconds(15);  // they try again sooner

Sees sees_of(const http::Request& request) {
  const bool others = asks_for_others(request);
  if (request.pass.may_everywhere(Right::see)) {
    return [others](const std::string& app) { return others || !core::is_other(app); };
  }
  return [pass = request.pass](const std::string& app) {
    return !core::is_other(app) && pass.may(Right::see, "/" + app);
  };
}

// Whether the switch is on: "?passing", "?passing=true".
bool is_on(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it != request.query.end() && it->second != "false" && it->second != "0";
}

// Why Consul would answer something else than we do; "": it would not.
std::string not_supported(const http::Request& request) {
  static const std::set<std::string> known{"index",  "wait",       "passing", "tag",
                                           "dc",     "stale",      "cached",  "token",
                                           "pretty", "consistent", "others",  "near"};
  for (const auto& [name, value] : request.query) {
    if (!known.contains(name) && !value.empty()) {
      return "\"" + name + "\" is not supported here";
    }
  }
  const std::size_t tag = request.target.find("tag=");
  return tag != std::string::npos && request.target.find("&tag=", tag) != std::string::npos
             ? "only one \"tag\" is supported"
             : "";
}

RowText where_seen(Sees sees, InstanceText text) {
  return [sees = std::move(sees), text = std::move(text)](const core::Row& row) {
    return sees(row.app.name) ? text : nullptr;
  };
}

}  // namespace

std::optional<http::Response> refuse_who_is_no_machine(const http::Request& request,
                                                       const Directory& directory) {
  if (request.pass.may_everywhere(Right::own)) {
    return std::nullopt;
  }
  if (request.headers.has("Authorization")) {
    return http::error_response(403, "this endpoint is for cluster nodes, which present no token");
  }
  const std::string user = http::user_credential_of(request);
  if (user.empty() || directory.is_agent_credential(user)) {
    return std::nullopt;
  }
  return http::error_response(
      403, "this endpoint is for cluster nodes, but the caller presented a user credential (" +
               user + ")");
}

Api::Api(ports::Lane& lane, Directory& directory, std::function<std::string()> own_name)
    : lane_(lane),
      directory_(directory),
      streams_(lane, directory),
      turns_(lane),
      own_name_(std::move(own_name)) {
  directory_.add(*this);
}

Api::~Api() {
  directory_.remove(*this);
  for (const auto& [number, waiting] : waiting_) {
    lane_.cancel(waiting.timer);
  }
}

void Api::add(http::Router& router, const char* path, http::Handler handler) {
  router.add(
      "GET", path, {Right::see, Where::behind},
      [this, handler = std::move(handler)](http::Request request, http::Responder responder) {
        if (!directory_.is_known()) {
          return responder.respond(http::error_response(
              503, "this server has not loaded the service table yet; retry shortly"));
        }
        if (!directory_.covers(all_names)) {
          return responder.respond(http::error_response(
              503,
              "this agent knows only the services that its tasks use; query an app scheduler"));
        }
        handler(std::move(request), std::move(responder));
      });
}

void Api::serve(http::Router& router) {
  add(router, "/synod/v1/endpoints", [this](const http::Request& request, http::Responder to) {
    if (request.headers.get("Accept").contains("text/event-stream")) {
      streams_.follow(request, std::move(to), false);
    } else {
      list(request, std::move(to));
    }
  });
  // For servers of the cluster: whoever may take part in it as an agent is told everything.
  for (const char* method : {"GET", "POST"}) {
    router.add(method, "/synod/v1/table", {Right::take_part, Where::behind},
               [this](const http::Request& request, http::Responder to) {
                 tell_machine(request, std::move(to));
               });
  }
  router.add("GET", "/synod/v1/notices", {Right::see, Where::behind},
             [this](const http::Request& request, http::Responder to) {
               tell_notices(request, std::move(to));
             });
  add(router, "/synod/v1/http_sd", [this](const http::Request& request, http::Responder to) {
    http::answer_at_length(
        turns_, http::json_response(200, ""), std::move(to),
        list_of_instances(directory_, "", where_seen(sees_of(request), prometheus_targets)));
  });
  serve_consul(router);
  serve_mesos_dns(router);
}

void Api::tell_notices(const http::Request& request, http::Responder responder) {
  json::Value notices = json::Value::array();
  for (const auto& [credential, refused] : refused_) {
    if (request.pass.may_everywhere(Right::read) && !directory_.is_agent_credential(credential) &&
        lane_.now() - refused.at <= refused_follower_age_max) {
      notices.push(json::Value::object(
          {{"id", "follower_certificate"},
           {"text", refused.from + " is denied the service table: it presents a user credential (" +
                        http::printable(credential) + ")"},
           {"step", "if it is your ingress, restart it with a node certificate as --tls"}}));
    }
  }
  responder.respond(http::json_response(
      200, json::to_string(json::Value::object({{"notices", std::move(notices)}}))));
}

void Api::tell_machine(const http::Request& request, http::Responder responder) {
  if (auto refused = refuse_who_is_no_machine(request, directory_)) {
    std::erase_if(refused_, [this](const auto& one) {
      return lane_.now() - one.second.at > refused_follower_age_max;
    });
    if (!request.headers.has("Authorization") && refused_.size() < refused_followers_max) {
      refused_[http::user_credential_of(request)] = {request.peer.address.host, lane_.now()};
    }
    return responder.respond(*std::move(refused));
  }
  if (!directory_.is_known() || !directory_.covers(all_names)) {
    return responder.respond(
        http::error_response(503, "this server has not loaded the service table yet"));
  }
  if (request.method != "POST") {
    return streams_.follow(request, std::move(responder), true);
  }
  auto names = names_to_follow(request.body);
  if (!names) {
    return responder.respond(http::error_response(400, names.error().message));
  }
  streams_.follow_only(std::move(responder), std::move(*names));
}

void Api::serve_mesos_dns(http::Router& router) {
  const auto tell = [this, &router](
                        const char* path,
                        const std::function<http::MoreText(const http::Request&)>& what) {
    add(router, path, [this, what](const http::Request& request, http::Responder to) {
      if (!request.pass.may_everywhere(Right::see)) {
        return to.respond(http::error_response(403, "this requires the permission see on /"));
      }
      http::answer_at_length(turns_, http::json_response(200, ""), std::move(to), what(request));
    });
  };
  tell("/v1/hosts/{name}", [this](const http::Request& request) {
    return mesos_dns_hosts(directory_, request.params.at("name"));
  });
  tell("/v1/services/{name}", [this](const http::Request& request) {
    return mesos_dns_services(directory_, request.params.at("name"));
  });
  tell("/v1/enumerate", [this](const http::Request&) { return mesos_dns_enumeration(directory_); });
}

http::MoreText Api::by_rows(std::string begin, std::string end, Sees sees,
                            std::function<std::string(const core::Row&)> part) const {
  return [this, begin = std::move(begin), end = std::move(end), sees = std::move(sees),
          part = std::move(part), last = std::string(), is_first = true](Bytes& text) mutable {
    text += std::exchange(begin, "");
    const core::Rows& rows = directory_.table().rows();
    const auto next = rows.upper_bound(last);
    if (next == rows.end()) {
      text += end;
      return false;
    }
    last = next->first;
    if (const std::string own = sees(last) ? part(next->second) : ""; !own.empty()) {
      text += (std::exchange(is_first, false) ? "" : ",") + own;
    }
    return true;
  };
}

void Api::list(const http::Request& request, http::Responder responder) {
  json::Writer head;
  head.begin_object().field("version", to_string(directory_.table().version()));
  head.field("cluster", directory_.cluster()).field("age_ms", directory_.age_ms());
  http::answer_at_length(turns_, http::json_response(200, ""), std::move(responder),
                         by_rows(head.key("apps").begin_array().take(), "]}", sees_of(request),
                                 [](const core::Row& row) {
                                   json::Writer out;
                                   append_row(out, row);
                                   return out.take();
                                 }));
}

void Api::serve_consul(http::Router& router) {
  const auto whole = [this] { return directory_.table().version(); };
  add(router, "/v1/catalog/services", [this, whole](const http::Request& request, auto to) {
    answer(request, std::move(to),
           {[this, sees = sees_of(request)] { return by_rows("{", "}", sees, consul_service); },
            whole});
  });
  add(router, "/v1/health/state/{state}", [this, whole](const http::Request& request, auto to) {
    const RowText checks = where_seen(
        sees_of(request),
        [state = request.params.at("state")](const core::Row& row, const core::Instance& one) {
          return consul_check(row, one, state);
        });
    answer(request, std::move(to),
           {[this, checks] { return list_of_instances(directory_, "", checks); }, whole});
  });
  using List = std::string (*)(const core::Row&, const core::Instance&, const ConsulFilter&);
  for (const auto& [path, make] :
       {std::pair<const char*, List>{"/v1/health/service/{name}", consul_health},
        {"/v1/catalog/service/{name}", consul_catalog}}) {
    add(router, path, [this, list = make](const http::Request& request, auto to) {
      const auto find = [this, sees = sees_of(request), name = request.params.at("name")] {
        const core::Row* row = directory_.table().find_dotted(name);
        return row != nullptr && sees(row->app.name) ? row : nullptr;
      };
      ConsulFilter filter{is_on(request, "passing")};
      if (const auto tag = request.query.find("tag"); tag != request.query.end()) {
        filter.tag = tag->second;
      }
      const InstanceText text = [list, filter](const core::Row& row, const core::Instance& one) {
        return list(row, one, filter);
      };
      answer(request, std::move(to),
             {[this, find, text] {
                const core::Row* row = find();
                return row == nullptr ? just("[]")
                                      : list_of_one_app(directory_, row->app.name, text);
              },
              [this, find] {
                const core::Row* row = find();
                return row == nullptr ? directory_.table().removed_at() : row->changed;
              }});
    });
  }
  const auto at_once = [this, whole, &router](const char* path,
                                              const std::function<json::Value()>& what) {
    add(router, path, [this, whole, what](const http::Request&, auto to) {
      answer_now(std::move(to), {[what] { return just(json::to_string(what())); }, whole});
    });
  };
  at_once("/v1/catalog/datacenters", [] { return json::Value::array().push("dc1"); });
  at_once("/v1/status/leader", [this] { return json::Value(own_name_()); });
  at_once("/v1/agent/self", [this] {
    return json::Value::object(
        {{"Config", json::Value::object({{"Datacenter", "dc1"}, {"NodeName", own_name_()}})}});
  });
}

void Api::answer_now(http::Responder responder, const Asked& asked) {
  http::Response response = http::json_response(200, "");
  response.headers.set("X-Consul-Index", std::to_string(consul_index(asked.changed())));
  response.headers.set("X-Consul-KnownLeader", "true");
  response.headers.set("X-Consul-LastContact", std::to_string(directory_.age_ms()));
  http::answer_at_length(turns_, std::move(response), std::move(responder), asked.answer());
}

void Api::answer(const http::Request& request, http::Responder responder, Asked asked) {
  const auto text_of = [&request](const char* name) {
    const auto it = request.query.find(name);
    return it == request.query.end() ? std::string() : it->second;
  };
  std::string wrong = not_supported(request);
  const std::string index_text = text_of("index");
  std::uint64_t index = 0;
  const char* const end = index_text.data() + index_text.size();
  if (!index_text.empty() && std::from_chars(index_text.data(), end, index).ptr != end) {
    wrong = "\"index\" must be a number";
  }
  const auto wait_ms = consul_wait_ms(text_of("wait"));
  if (!wait_ms) {
    wrong = "\"wait\" must be a duration such as 10s";
  }
  if (!wrong.empty()) {
    return responder.respond(http::text_response(400, wrong));
  }
  // A number that is above ours comes from another table.
  if (index != consul_index(asked.changed())) {
    return answer_now(std::move(responder), asked);
  }
  const std::uint64_t number = ++waited_;
  responder.on_closed(scope_.wrap([this, number] {
    if (const auto gone = waiting_.extract(number)) {
      lane_.cancel(gone.mapped().timer);
    }
  }));
  const std::int64_t wait = std::min(*wait_ms == 0 ? wait_usual_ms : *wait_ms, wait_max_ms);
  const ports::TimerId timer = lane_.after(Duration::millis(wait), scope_.wrap([this, number] {
    if (auto due = waiting_.extract(number)) {
      answer_now(std::move(due.mapped().responder), due.mapped().asked);
    }
  }));
  waiting_.emplace(number, Waiting{std::move(responder), std::move(asked), index, timer});
}

void Api::look() {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const auto here = it++;
    if (consul_index(here->second.asked.changed()) == here->second.index) {
      continue;
    }
    auto due = waiting_.extract(here);
    lane_.cancel(due.mapped().timer);
    answer_now(std::move(due.mapped().responder), due.mapped().asked);
  }
}

void Api::on_change(const core::Change&) { look(); }
void Api::on_replaced() { look(); }

}  // namespace synod::names
