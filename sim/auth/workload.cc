#include "sim/auth/workload.h"

#include <fmt/format.h>

#include <utility>

#include "platform/access/token.h"
#include "platform/json/value.h"

namespace synod::sim::auth {
namespace {

using resources::HttpRequest;

enum SetupStep { create_app, create_name, create_token, create_grant, create_child, log_in, done };

constexpr const char* level_names[] = {"see", "change", "own"};
constexpr Duration reply_patience = Duration::seconds(8);
// Long enough to see what follows the ending.
constexpr Duration user_life = Duration::seconds(14);
constexpr std::int64_t day_ms = 24LL * 3600 * 1000;

template <typename Enum>
Enum draw(Prng& prng, Enum last) {
  return static_cast<Enum>(prng.below(static_cast<std::uint64_t>(last) + 1));
}

const ports::Address& any_of(Prng& prng, const std::vector<ports::Address>& servers) {
  return servers[prng.below(servers.size())];
}

std::string text_in(const Bytes& body, const char* key) {
  const auto json = json::parse(body);
  return json ? std::string((*json)[key].as_string()) : "";
}

// Half of the grants go to the user's group.
std::string grantee(std::size_t user, const User& record) {
  return fmt::format("{}{}", record.ending == Ending::group_left || user % 2 == 0 ? "@g" : "u",
                     user);
}

}  // namespace

Workload::Workload(SimProcess& process, WorkloadOptions options, History& history)
    : process_(process),
      options_(std::move(options)),
      history_(history),
      prng_(process.main_lane().entropy().next()) {
  add_user();
}

void Workload::add_user() {
  history_.users.push_back({draw(prng_, Level::own), draw(prng_, Ending::group_left)});
  secrets_.emplace_back();
  set_up(secrets_.size() - 1, create_app);
  later(300, 1500, [this] { add_user(); });
}

// ---- the administrator

HttpRequest Workload::setup_request(std::size_t user, int step) {
  const User& record = history_.users[user];
  const std::string& admin = options_.admin_token;
  const std::int64_t short_ms = prng_.between(2000, 5000);
  const auto new_token = [&](std::int64_t life_ms, const std::string& by) {
    return to_master("POST", "/synod/v1/tokens",
                     fmt::format(R"({{"name":"u{}","for_ms":{}}})", user, life_ms), by);
  };
  switch (step) {
    case create_app: return put_app(user, admin);
    case create_name:
      return to_master("POST", "/synod/v1/names",
                       fmt::format(R"({{"name":"u{0}","groups":["g{0}"]}})", user), admin);
    case create_token:
      return new_token(record.ending == Ending::token_expired ? short_ms : day_ms, admin);
    case create_grant: {
      std::int64_t until_ms = 0;
      if (record.ending == Ending::grant_expired) {
        until_ms = process_.main_lane().wall().millis + short_ms;
        expire_at(user, until_ms);
      }
      return to_master("POST", "/synod/v1/rights/grant",
                       fmt::format(R"({{"who":"{}","right":"{}","place":"/p{}","until":{}}})",
                                   grantee(user, record),
                                   level_names[static_cast<int>(record.level)], user, until_ms),
                       admin);
    }
    case create_child: return new_token(2 * day_ms, secrets_[user].token);
    default:
      return to_master(
          "POST", "/synod/v1/login",
          fmt::format(R"({{"name":"u{}","password":"{}"}})", user, secrets_[user].token), "");
  }
}

void Workload::keep(std::size_t user, int step, const Reply& reply) {
  Secrets& secrets = secrets_[user];
  if (step == create_token) {
    secrets.token = text_in(reply.body, "token");
    secrets.token_id = text_in(reply.body, "id");
    if (history_.users[user].ending == Ending::token_expired) {
      expire_at(user, json::parse(reply.body).value()["until"].as_int());
    }
  } else if (step == create_child) {
    secrets.child_token = text_in(reply.body, "token");
  } else if (step == log_in) {
    const std::size_t begin = reply.cookie.find('=') + 1;
    secrets.session = reply.cookie.substr(begin, reply.cookie.find(';') - begin);
  }
}

void Workload::expire_at(std::size_t user, std::int64_t wall_ms) {
  const Instant at = now() + Duration::millis(wall_ms - process_.main_lane().wall().millis);
  history_.users[user].may_end = at - clock_skew_max;
  history_.users[user].ended = at + clock_skew_max;
}

void Workload::set_up(std::size_t user, int step) {
  if (step == done) {
    history_.users[user].ready = now();
    call(user, now() + user_life);
    touch_app(user, now() + user_life);
    if (history_.users[user].may_end == Instant::max()) {
      later(1000, 5000, [this, user] { end_access(user, 5); });
    }
    return;
  }
  const auto next = [this, user, step](const Reply& reply) {
    if (reply.status / 100 == 2) {
      keep(user, step, reply);
      later(10, 50, [this, user, step] { set_up(user, step + 1); });
    }
  };
  const bool is_stored = step != create_app && step != log_in;
  is_stored ? change(setup_request(user, step), next) : send(setup_request(user, step), next);
}

void Workload::end_access(std::size_t user, int tries_left) {
  User& record = history_.users[user];
  record.may_end = std::min(record.may_end, now());
  const std::string& admin = options_.admin_token;
  HttpRequest request;
  if (record.ending == Ending::token_revoked) {
    request = to_master("DELETE", "/synod/v1/tokens/" + secrets_[user].token_id, "", admin);
  } else if (record.ending == Ending::logged_out) {
    request = to_master("DELETE", "/synod/v1/login", "", secrets_[user].session);
  } else if (record.ending == Ending::user_removed) {
    request = to_master("DELETE", fmt::format("/synod/v1/names/u{}", user), "", admin);
  } else if (record.ending == Ending::group_left) {
    request = to_master("POST", "/synod/v1/names", fmt::format(R"({{"name":"u{}"}})", user), admin);
  } else {
    request = to_master(
        "POST", "/synod/v1/rights/revoke",
        fmt::format(R"({{"who":"{}","place":"/p{}"}})", grantee(user, record), user), admin);
  }
  change(std::move(request), [this, user, tries_left](const Reply& reply) {
    if (reply.status == 200) {
      history_.users[user].ended = now();
    } else if (tries_left > 0) {
      later(50, 500, [this, user, tries_left] { end_access(user, tries_left - 1); });
    }
  });
}

// So that the user's event stream has something to leak.
void Workload::touch_app(std::size_t user, Instant until) {
  if (now() < until) {
    send(put_app(user, options_.admin_token), [](const Reply&) {});
    later(1000, 3000, [this, user, until] { touch_app(user, until); });
  }
}

// ---- the users

HttpRequest Workload::request_for(const Call& call) {
  const Secrets& secrets = secrets_[call.user];
  const std::string shown[] = {
      secrets.token, secrets.child_token, secrets.session,
      access::token_of({prng_.next(), prng_.next(), prng_.next(), prng_.next()}), ""};
  const std::string& token = shown[static_cast<int>(call.credential)];
  const std::size_t place = call.at_own_place ? call.user : call.user - 1;
  switch (call.operation) {
    case Operation::list_rights: return to_master("GET", "/synod/v1/rights", "", token);
    case Operation::list_tasks: return to_master("GET", "/tasks", "", token);
    case Operation::create_token:
      return to_master("POST", "/synod/v1/tokens", fmt::format(R"({{"name":"u{}"}})", call.user),
                       token);
    case Operation::grant:
      return to_master("POST", "/synod/v1/rights/grant",
                       fmt::format(R"({{"who":"guest","right":"see","place":"/p{}"}})", place),
                       token);
    default: break;
  }
  HttpRequest request = put_app(place, token);
  if (call.operation != Operation::write_app) {
    request.method = "GET";
    request.path = call.operation == Operation::follow_app ? "/v2/events"
                                                           : fmt::format("/v2/apps/p{}/web", place);
    request.body.clear();
  }
  return request;
}

void Workload::call(std::size_t user, Instant until) {
  if (now() >= until) {
    return;
  }
  Call made{.user = user, .sent = now()};
  made.credential = draw(prng_, prng_.chance(1, 4) ? Credential::none : Credential::session);
  made.operation = secrets_[user].follows || prng_.chance(2, 3) ? draw(prng_, Operation::grant)
                                                                : Operation::follow_app;
  const bool names_place = made.operation == Operation::read_app ||
                           made.operation == Operation::write_app ||
                           made.operation == Operation::grant;
  made.at_own_place = !names_place || user == 0 || prng_.chance(4, 5);
  HttpRequest request = request_for(made);
  made.server = to_string(request.to);
  const std::size_t number = history_.calls.size();
  history_.calls.push_back(made);
  if (made.operation == Operation::follow_app) {
    follow(number, std::move(request));
  } else {
    send(std::move(request),
         [this, number](const Reply& reply) { history_.calls[number].status = reply.status; });
  }
  later(50, 600, [this, user, until] { call(user, until); });
}

void Workload::follow(std::size_t number, HttpRequest request) {
  const std::size_t user = history_.calls[number].user;
  secrets_[user].follows = true;
  request.headers.emplace_back("Accept", "text/event-stream");
  resources::HttpListener listener;
  listener.on_head = [this, number](const resources::HttpHead& head) {
    history_.calls[number].status = head.status;
  };
  listener.on_body = [this, number, app = fmt::format("/p{}/web", user)](ByteView piece) {
    if (piece.find(app) != ByteView::npos) {
      history_.calls[number].events.push_back(now());
    }
  };
  listener.on_end = [this, user](const std::string&) { secrets_[user].follows = false; };
  open(std::move(request), user_life, std::move(listener));
}

// ---- HTTP

HttpRequest Workload::to_master(std::string method, std::string path, Bytes body,
                                const std::string& token) {
  // With this header a master relays to the leader, where it would redirect otherwise.
  HttpRequest request{any_of(prng_, options_.masters),
                      std::move(method),
                      std::move(path),
                      {{"X-Synod-Console", "1"}},
                      std::move(body)};
  if (!token.empty()) {
    request.headers.emplace_back("Authorization", "Bearer " + token);
  }
  return request;
}

HttpRequest Workload::put_app(std::size_t place, const std::string& token) {
  HttpRequest request = to_master(
      "PUT", fmt::format("/v2/apps/p{}/web?force=true", place),
      fmt::format(R"({{"cmd":"sleep {}","cpus":0.1,"mem":32,"instances":0}})", sent_), token);
  if (prng_.chance(1, 2)) {
    request.to = any_of(prng_, options_.schedulers);
  }
  return request;
}

void Workload::change(HttpRequest request, Replied done) {
  const Stored asked{to_string(request.to), now(), Instant()};
  send(std::move(request), [this, asked, done = std::move(done)](const Reply& reply) {
    if (reply.status == 200) {
      history_.stored.push_back({asked.server, asked.sent, now()});
    }
    done(reply);
  });
}

void Workload::send(HttpRequest request, Replied done) {
  const auto reply = std::make_shared<Reply>();
  resources::HttpListener listener;
  listener.on_head = [reply](const resources::HttpHead& head) {
    reply->status = head.status;
    if (const auto cookie = head.headers.find("set-cookie"); cookie != head.headers.end()) {
      reply->cookie = cookie->second;
    }
  };
  listener.on_body = [reply](ByteView piece) { reply->body += piece; };
  listener.on_end = [reply, done = std::move(done)](const std::string& failure) {
    done(failure.empty() ? *reply : Reply());
  };
  open(std::move(request), reply_patience, std::move(listener));
}

void Workload::open(HttpRequest request, Duration patience, resources::HttpListener listener) {
  const std::uint64_t id = ++sent_;
  const auto end = [this, id, on_end = listener.on_end](const std::string& failure) {
    if (requests_.erase(id) != 0) {
      on_end(failure);
    }
  };
  // On a later turn, since the request is destroyed.
  listener.on_end = [this, end](const std::string& failure) {
    process_.main_lane().after(Duration(), [end, failure] { end(failure); });
  };
  process_.main_lane().after(patience, [end] { end("no answer"); });
  requests_[id] =
      std::make_unique<resources::RawHttp>(process_, std::move(request), std::move(listener));
}

void Workload::later(std::int64_t min_ms, std::int64_t max_ms, std::function<void()> task) {
  process_.main_lane().after(Duration::millis(prng_.between(min_ms, max_ms)), std::move(task));
}

}  // namespace synod::sim::auth
