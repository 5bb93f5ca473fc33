#include "orchestration/rights/api.h"

#include <algorithm>
#include <utility>

#include "orchestration/rights/idempotency.h"
#include "platform/access/namespace_state.h"
#include "platform/access/records.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"
#include "platform/access/weak_password.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::rights {
namespace {

using access::Right;
using json::Value;

constexpr Duration change_patience = Duration::seconds(15);  // several flushes of a slow disk
constexpr Duration optional_change_timeout = Duration::seconds(5);
constexpr std::int64_t usual_life_ms = 90LL * 24 * 3600 * 1000;

int status_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::permission_denied: return 403;
    case ErrorCode::not_found: return 404;
    case ErrorCode::busy: return 409;
    case ErrorCode::invalid_argument: return 400;
    default: return 503;
  }
}

// The document that was sent; else the caller has its answer.
std::optional<Value> body_of(const http::Request& request, http::Responder& responder) {
  auto json = json::parse(request.body);
  if (!json || !json->is_object()) {
    responder.respond(http::error_response(
        400, "a JSON object was expected" + (json ? "" : ": " + json.error().message)));
    return std::nullopt;
  }
  return *std::move(json);
}

std::string param(const http::Request& request, const std::string& name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

std::string done() { return "{}"; }

Value token_to_json(const access::Book& book, const std::string& hash, const access::Token& token) {
  Value json = Value::object({{"id", access::short_name_of_token(hash)},
                              {"name", token.name},
                              {"until", token.until_ms},
                              {"made", token.made_ms},
                              {"by", token.by}});
  if (token.only) {
    json.set("only", access::to_json(*token.only));
  }
  if (const std::string parent = describe(book, token.parent); !parent.empty()) {
    json.set("parent", parent);
  }
  return json;
}

// Of "@shop" or "ann" as somebody asks about them.
access::Who as_named(const access::Book& book, const std::string& who) {
  access::Who found;
  if (who.starts_with('/')) {
    found.task_of = who;
  } else if (who.starts_with('@')) {
    found.groups = {who.substr(1)};
  } else if (const auto it = book.names.find(who); it != book.names.end()) {
    found.name = who;
    found.groups = it->second.groups;
  } else {
    found.name = who == "anyone" ? "" : who;
  }
  return found;
}

}  // namespace

Api::Api(ports::Lane& lane, Doors& doors, Change change)
    : lane_(lane), doors_(doors), change_(std::move(change)) {
  doors_.passwords().upgrade_by(
      [this](const std::string& name, const std::string& outdated, const std::string& current) {
        // If this fails, the next login tries again.
        store(to_rehash(name, outdated, current), [](const Status&) {});
      });
}

std::shared_ptr<const access::Book> Api::book() const {
  return doors_.book() != nullptr ? doors_.book() : std::make_shared<const access::Book>();
}

void Api::serve(http::Router& router) {
  using access::Where;
  const auto on = [&](const char* method, const char* path, access::Need need, Work work) {
    router.add(method, path, need,
               [this, work](const http::Request& request, http::Responder responder) {
                 (this->*work)(request, std::move(responder));
               });
  };
  on("POST", "/synod/v1/login", {Right::see, Where::open}, &Api::log_in);
  on("DELETE", "/synod/v1/login", {Right::see, Where::open}, &Api::log_out);
  on("PUT", "/synod/v1/rights/provider", {Right::own, Where::root}, &Api::put_provider);
  on("DELETE", "/synod/v1/rights/provider", {Right::own, Where::root}, &Api::drop_provider);
  on("GET", "/synod/v1/rights", {Right::see, Where::behind}, &Api::tell);
  on("POST", "/synod/v1/rights/state", {Right::own, Where::root}, &Api::set_state);
  on("POST", "/synod/v1/rights/key", {Right::own, Where::root}, &Api::rotate_key);
  on("POST", "/synod/v1/rights/confirm", {Right::own, Where::root}, &Api::confirm_credentials);
  on("POST", "/synod/v1/rights/grant", {Right::own, Where::behind}, &Api::grant);
  on("POST", "/synod/v1/rights/revoke", {Right::own, Where::behind}, &Api::revoke);
  on("POST", "/synod/v1/rights/limits", {Right::see, Where::behind}, &Api::set_limits);
  on("POST", access::state_quotas_route, {Right::change, Where::behind}, &Api::set_state_quota);
  on("POST", access::state_ticket_route, {Right::change, Where::behind}, &Api::issue_ticket);
  on("GET", "/synod/v1/rights/who", {Right::see, Where::behind}, &Api::tell_who_may);
  on("GET", "/synod/v1/rights/may", {Right::see, Where::behind}, &Api::tell_whether);
  serve_rehearsed(router, doors_);
  on("POST", "/synod/v1/names", {Right::own, Where::root}, &Api::put_name);
  on("DELETE", "/synod/v1/names/{name}", {Right::own, Where::root}, &Api::drop_name);
  on("PUT", "/synod/v1/names/{name}/password", {Right::see, Where::open}, &Api::put_password);
  on("GET", "/synod/v1/tokens", {Right::see, Where::behind}, &Api::list_tokens);
  on("POST", "/synod/v1/tokens", {Right::see, Where::behind}, &Api::make_token);
  on("DELETE", "/synod/v1/tokens/{id}", {Right::see, Where::behind}, &Api::end_token);
}

void Api::store(Plan plan, std::function<void(Status)> done, bool is_optional, Origin origin) {
  if (!change_) {
    done(Error{ErrorCode::unsupported, "This server does not store access control data"});
    return;
  }
  const auto once = [waiting = std::make_shared<std::function<void(Status)>>(std::move(done))](
                        const Status& status) {
    if (const auto tell = std::exchange(*waiting, nullptr)) {
      tell(status);
    }
  };
  change_(std::move(plan), once, std::move(origin));
  lane_.after(is_optional ? optional_change_timeout : change_patience, [once] {
    once(Error{ErrorCode::timed_out,
               "The coordination service is not responding, so the outcome is unknown. Check "
               "before you retry"});
  });
}

void Api::obey(Origin origin, Plan plan, http::Responder responder, std::string answer,
               http::Headers headers) {
  auto to = std::make_shared<http::Responder>(std::move(responder));
  store(
      std::move(plan),
      [to, answer = std::move(answer), headers = std::move(headers)](const Status& status) {
        http::Response response =
            status ? http::json_response(200, answer)
                   : http::error_response(status_of(status.error().code), status.error().message);
        for (const auto& [name, value] : headers) {
          response.headers.add(name, value);
        }
        to->respond(std::move(response));
      },
      false, std::move(origin));
}

// Who is known gets in without the coordination service, unless they have left a group: the session
// would have it until that is stored.
void Api::bind(const access::Person& person, std::function<void(Status)> bound) {
  Plan plan = to_person(person, now_ms());
  const auto rules = book();
  const auto writes = plan(*rules);
  if (!writes || writes->empty()) {
    bound(writes ? Status() : Status(writes.error()));
    return;
  }
  const auto known = rules->names.find(linked_name(*rules, person));
  const auto groups = person.groups.value_or(std::vector<std::string>());
  const bool keeps_groups = known != rules->names.end() &&
                            std::all_of(known->second.groups.begin(), known->second.groups.end(),
                                        [&groups](const std::string& group) {
                                          return std::ranges::contains(groups, group);
                                        });
  store(
      std::move(plan),
      [keeps_groups, bound = std::move(bound)](const Status& stored) {
        const bool is_late = !stored && stored.error().code == ErrorCode::timed_out;
        bound(is_late && keeps_groups ? Status() : stored);
      },
      keeps_groups);
}

void Api::revoke_certificates(std::string name, std::int64_t second,
                              std::function<void(Status)> done) {
  store(to_revoke_certificates(std::move(name), second), std::move(done));
}

bool Api::owns(const http::Request& request, const std::string& place) const {
  return book()->state == access::State::on ? request.pass.may(Right::own, place)
                                            : doors_.is_operator(request);
}

Asker Api::asker_of(const http::Request& request) const {
  const bool is_on = book()->state == access::State::on;
  return {request.pass.who(), !is_on && doors_.is_operator(request), now_ms()};
}

// ---- people on the page

// Lax, since Strict would break links from elsewhere; what changes something is asked for its
// Origin besides (access.h).
void Api::log_in(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  const std::string name((*body)["name"].as_string());
  const std::string secret((*body)["password"].as_string());
  if (access::looks_like_token(secret) || !doors_.are_on()) {
    welcome(doors_.log_in(name, secret), std::move(responder));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  doors_.try_password(
      {name, secret}, request, [this, name, to](std::optional<http::Response> refused) {
        refused ? to->respond(*std::move(refused)) : welcome(doors_.log_in(name), std::move(*to));
      });
}

void Api::welcome(const Result<std::string>& login, http::Responder responder) const {
  if (!login) {
    const int status = login.error().code == ErrorCode::busy ? 409 : 401;
    responder.respond(http::error_response(status, login.error().message));
    return;
  }
  http::Response response = http::json_response(200, done());
  response.headers.set("Set-Cookie", doors_.cookie(login_cookie, *login, login_life_ms / 1000));
  responder.respond(std::move(response));
}

// The browser forgets the cookie in any case; a copy of it is worthless once this has succeeded.
void Api::log_out(const http::Request& request, http::Responder responder) {
  const http::Headers forget{{"Set-Cookie", doors_.cookie(login_cookie, "", 0)}};
  if (doors_.book() == nullptr) {
    responder.respond(http::error_response(503, "This server is still starting. Try again"));
    return;
  }
  if (const auto session = doors_.session_shown(request)) {
    obey({id_of_request(request)}, to_log_out(*session, now_ms()), std::move(responder), done(),
         forget);
    return;
  }
  http::Response response = http::json_response(200, done());
  response.headers.set("Set-Cookie", std::string(forget.get("Set-Cookie")));
  responder.respond(std::move(response));
}

// ---- what is granted

void Api::tell(const http::Request& request, http::Responder responder) {
  const auto rules = book();
  json::Writer out;
  out.begin_object().field("state", to_string(rules->state)).field("local", rules->local);
  out.key("grants").begin_array();
  for (const auto& [place, grants] : rules->places) {
    const bool shows_all = owns(request, place);
    for (const access::Grant& grant : grants) {
      if (shows_all || access::fits(grant.who, request.pass.who())) {
        out.raw(json::to_string(access::to_json(grant)));
      }
    }
  }
  out.end_array().key("limits").begin_array();
  for (const auto& [place, limits] : rules->limits.places) {
    if (owns(request, place) ||
        (rules->state == access::State::on && request.pass.may(Right::read, place))) {
      out.raw(json::to_string(access::to_json(place, limits)));
    }
  }
  out.end_array().key("names").begin_array();
  if (owns(request, "/")) {
    for (const auto& [name, value] : rules->names) {
      out.begin_object().field("name", name).key("groups").begin_array();
      for (const std::string& group : value.groups) {
        out.string(group);
      }
      out.end_array();
      if (!value.subject.empty()) {
        out.field("subject", value.subject);
      }
      out.end_object();
    }
  }
  out.end_array().end_object();
  responder.respond(http::json_response(200, out.take()));
}

void Api::set_state(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  const std::string word((*body)["state"].as_string());
  const std::string admin((*body)["admin"].as_string());
  const std::string local((*body)["local"].as_string());
  std::optional<access::State> state;
  for (const access::State known :
       {access::State::open, access::State::rehearse, access::State::on}) {
    state = word == to_string(known) ? std::optional(known) : state;
  }
  if (!state) {
    responder.respond(http::error_response(400, "\"state\" must be open, rehearse or on"));
    return;
  }
  const std::string why_not = why_not_on_ && *state == access::State::on ? why_not_on_() : "";
  if (!why_not.empty()) {
    responder.respond(http::error_response(409, why_not));
    return;
  }
  Value answer = Value::object({{"state", word}});
  std::string hash;
  if (!admin.empty()) {
    ports::Entropy& chance = lane_.entropy();
    const std::string token =
        access::token_of({chance.next(), chance.next(), chance.next(), chance.next()});
    hash = access::hash_of_token(token);
    answer.set("token", token);
    if (link_ && *state == access::State::on) {
      answer.set("link", link_(admin, token));
    }
  }
  const auto change =
      [this, origin = Origin{id_of_request(request), !admin.empty()},
       plan = to_state(*state, admin, hash, now_ms() + usual_life_ms, asker_of(request), local),
       to = std::make_shared<http::Responder>(std::move(responder)),
       text = json::to_string(answer)](const Status& allowed) {
        if (!allowed) {
          const bool is_final = allowed.error().code == ErrorCode::unsupported;
          return to->respond(http::error_response(is_final ? 409 : 503, allowed.error().message));
        }
        obey(origin, plan, std::move(*to), text);
      };
  if (may_turn_off_ && *state != access::State::on && doors_.are_on()) {
    may_turn_off_(scope_.wrap(change));
  } else {
    change({});
  }
}

Status may_turn_off(const Result<Bytes>& nodes) {
  if (!nodes) {
    return nodes.error().code == ErrorCode::not_found ? Status() : nodes.error();
  }
  const Value record = json::parse(*nodes).value_or({});
  return record["managed"].as_bool()
             ? Error{ErrorCode::unsupported,
                     "A cluster of `synod join` keeps its access control on. Without a token, see "
                     "break-glass access in docs/authentication.md"}
             : Status();
}

void Api::put_provider(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  auto provider = access::provider_from(*body);
  const Status can = why_no_provider_ ? why_no_provider_() : Status();
  if (!provider || !can) {
    responder.respond(provider ? http::error_response(409, can.error().message)
                               : http::error_response(400, provider.error().message));
    return;
  }
  obey({id_of_request(request)}, to_provider(*std::move(provider), asker_of(request)),
       std::move(responder), done());
}

void Api::drop_provider(const http::Request& request, http::Responder responder) {
  obey({id_of_request(request)}, to_provider(std::nullopt, asker_of(request)), std::move(responder),
       done());
}

void Api::grant(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  auto grant = access::grant_from_json(*body, "/");
  if (!grant) {
    responder.respond(http::error_response(400, grant.error().message));
    return;
  }
  obey({id_of_request(request)}, to_grant(*std::move(grant), asker_of(request)),
       std::move(responder), done());
}

void Api::revoke(const http::Request& request, http::Responder responder) {
  if (const auto body = body_of(request, responder)) {
    obey({id_of_request(request)},
         to_revoke(std::string((*body)["who"].as_string()),
                   access::place_of_app((*body)["place"].as_string()), asker_of(request)),
         std::move(responder), done());
  }
}

// ---- questions

void Api::tell_who_may(const http::Request& request, http::Responder responder) {
  const auto right = access::right_of(param(request, "right"));
  const std::string place = access::place_of_app(param(request, "place"));
  if (!right) {
    responder.respond(
        http::error_response(400, "\"right\" must be see, read, change, enter or own"));
    return;
  }
  Value who = Value::array();
  if (request.pass.may(Right::see, place)) {
    for (const std::string& one : book()->who_may(*right, place, now_ms())) {
      who.push(one);
    }
  }
  responder.respond(
      http::json_response(200, json::to_string(Value::object({{"who", std::move(who)}}))));
}

void Api::tell_whether(const http::Request& request, http::Responder responder) {
  const auto rules = book();
  const auto right = access::right_of(param(request, "right"));
  const std::string name = param(request, "who");
  const std::string place = access::place_of_app(param(request, "place"));
  if (!right || name.empty()) {
    responder.respond(http::error_response(400,
                                           "\"who\" and \"right\" are required; the permissions "
                                           "are see, read, change, enter and own"));
    return;
  }
  if (name != request.pass.who().name && !owns(request, place)) {
    responder.respond(http::error_response(
        403, "Only owners of " + place + " can view the permissions of others"));
    return;
  }
  const access::Who who = as_named(*rules, name);
  const auto refusal = rules->judge(who, *right, place, now_ms());
  Value answer = Value::object({{"may", !refusal}});
  if (refusal) {
    answer.set("why", refusal->text);
  } else if (const auto grant = rules->deciding(who, place, now_ms())) {
    answer.set("grant", access::to_json(*grant));
  }
  responder.respond(http::json_response(200, json::to_string(answer)));
}

// ---- names and tokens

void Api::put_name(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  access::Name name;
  for (const Value& group : (*body)["groups"].items()) {
    name.groups.emplace_back(group.as_string());
  }
  name.subject = (*body)["subject"].as_string();
  const std::string called((*body)["name"].as_string());
  const Asker asker = asker_of(request);
  const Value* password = body->find("password");
  if (password == nullptr) {
    obey({id_of_request(request)}, to_name(called, std::move(name), asker), std::move(responder),
         done());
    return;
  }
  with_password(called, std::string(password->as_string()), std::move(responder),
                [this, called, name, asker, id = id_of_request(request)](std::string record,
                                                                         http::Responder to) {
                  access::Name made = name;
                  made.password = std::move(record);
                  obey({id}, to_name(called, std::move(made), asker), std::move(to), done());
                });
}

void Api::with_password(const std::string& name, const std::string& password,
                        http::Responder responder,
                        std::function<void(std::string record, http::Responder)> then) {
  if (const Status good = check_password(password); !good) {
    responder.respond(http::error_response(400, good.error().message));
    return;
  }
  if (const auto weak = access::why_weak(password, name)) {
    responder.respond(http::error_response(400, *weak));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  doors_.passwords().make(password, [to, then = std::move(then)](Result<std::string> record) {
    record ? then(*std::move(record), std::move(*to))
           : to->respond(http::error_response(503, record.error().message));
  });
}

// Each changes their own; who owns the cluster those of all.
void Api::put_password(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  const std::string name = request.params.at("name");
  const Asker asker = asker_of(request);
  if (!asker.is_open && (asker.who.name != name || name.empty()) && !owns(request, "/")) {
    responder.respond(
        http::error_response(403, "Only " + name + " and owners of / can change that"));
    return;
  }
  const auto change = [this, name, asker, id = id_of_request(request),
                       password = std::string((*body)["password"].as_string())](
                          const std::string& verified, http::Responder asked) {
    with_password(name, password, std::move(asked),
                  [this, name, asker, verified, id](std::string record, http::Responder to) {
                    obey({id}, to_password(name, std::move(record), asker, verified), std::move(to),
                         done());
                  });
  };
  const Value* old = body->find("old_password");
  if (old == nullptr) {
    change("", std::move(responder));
    return;
  }
  auto to = std::make_shared<http::Responder>(std::move(responder));
  doors_.try_password({name, std::string(old->as_string())}, request,
                      [this, name, change, to](std::optional<http::Response> refused) {
                        if (!refused) {
                          change(access::fingerprint_of(book()->names.at(name)), std::move(*to));
                        } else if (refused->status == 401) {  // which would say: log in again
                          to->respond(http::error_response(403, "The current password is wrong"));
                        } else {
                          to->respond(*std::move(refused));
                        }
                      });
}

void Api::drop_name(const http::Request& request, http::Responder responder) {
  obey({id_of_request(request)}, to_forget(request.params.at("name"), asker_of(request)),
       std::move(responder), done());
}

void Api::list_tokens(const http::Request& request, http::Responder responder) {
  const bool shows_all = owns(request, "/");
  const Asker asker = asker_of(request);
  Value tokens = Value::array();
  const auto rules = book();
  for (const auto& [hash, token] : rules->tokens) {
    if (shows_all || (!token.name.empty() && token.name == request.pass.who().name) ||
        is_team_token(asker, *rules, token)) {
      tokens.push(token_to_json(*rules, hash, token));
    }
  }
  responder.respond(
      http::json_response(200, json::to_string(Value::object({{"tokens", std::move(tokens)}}))));
}

void Api::make_token(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  access::Token token;
  token.name = (*body)["name"].as_string();
  const Asker asker = asker_of(request);
  token.made_ms = asker.now_ms;
  token.by = to_string(request.pass.who());
  const std::int64_t life_ms = (*body)["for_ms"].as_int(usual_life_ms);
  if (const Status life =
          check_life(static_cast<std::uint64_t>(std::max<std::int64_t>(life_ms, 0)));
      !life) {
    responder.respond(http::error_response(400, life.error().message));
    return;
  }
  token.until_ms = token.made_ms + life_ms;
  if (const Value* only = body->find("only")) {
    auto grant = access::grant_from_json(*only, "/");
    if (!grant) {
      responder.respond(http::error_response(400, grant.error().message));
      return;
    }
    token.only = *std::move(grant);
  }
  ports::Entropy& chance = lane_.entropy();
  const std::string text =
      access::token_of({chance.next(), chance.next(), chance.next(), chance.next()});
  const std::string hash = access::hash_of_token(text);
  const access::Token child =
      as_child(token, request.pass.who().authentication, *book(), token.made_ms);
  Value answer = Value::object({{"token", text},
                                {"id", access::short_name_of_token(hash)},
                                {"until", child.until_ms},
                                {"shortened", child.until_ms < token.until_ms}});
  if (const std::string parent = describe(*book(), child.parent); !parent.empty()) {
    answer.set("parent", parent);
  }
  obey({id_of_request(request), true}, to_add_token(hash, std::move(token), asker),
       std::move(responder), json::to_string(answer));
}

// The grace period covers a login. Agents replace workload identities every hour.
void Api::rotate_key(const http::Request& request, http::Responder responder) {
  const auto body = body_of(request, responder);
  if (!body) {
    return;
  }
  ByteWriter random;
  for (int i = 0; i < 4; ++i) {
    random.u64(lane_.entropy().next());
  }
  const std::int64_t grace_ms = (*body)["now"].as_bool() ? 0 : login_life_ms;
  obey({id_of_request(request)}, to_rotate_key(random.take(), grace_ms, asker_of(request)),
       std::move(responder),
       json::to_string(Value::object({{"former_valid_until", now_ms() + grace_ms}})));
}

void Api::confirm_credentials(const http::Request& request, http::Responder responder) {
  obey({id_of_request(request)}, to_confirm_credentials(), std::move(responder), done());
}

void Api::end_token(const http::Request& request, http::Responder responder) {
  obey({id_of_request(request)}, to_end_token(request.params.at("id"), asker_of(request)),
       std::move(responder), done());
}

}  // namespace synod::rights
