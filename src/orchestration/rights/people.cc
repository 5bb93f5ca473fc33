#include "orchestration/rights/people.h"

#include <utility>

#include "orchestration/rights/plans.h"
#include "platform/access/digest.h"
#include "platform/access/seal.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::rights {
namespace {

constexpr char way_cookie[] = "synod_way";
constexpr std::int64_t way_life_ms = 600'000;
constexpr std::size_t terminals_max = 1000;
constexpr Duration terminal_life = Duration::seconds(600);
constexpr Duration once_life = Duration::seconds(600);
constexpr std::size_t once_max = 100;

std::string asked(const http::Request& request, const char* name) {
  const auto it = request.query.find(name);
  return it == request.query.end() ? "" : it->second;
}

// To another page. Nothing of the way is kept by the browser, or told to that page.
http::Response lead_to(const std::string& url) {
  http::Response response;
  response.status = 303;
  response.headers.set("Location", url);
  response.headers.set("Cache-Control", "no-store");
  response.headers.set("Referrer-Policy", "no-referrer");
  return response;
}

// Eight letters that nobody mixes up, and that form no word: "BCDF-GHJK".
std::string code_from(std::uint64_t chance) {
  constexpr std::string_view letters = "BCDFGHJKLMNPQRSTVWXZ";
  std::string code;
  for (int i = 0; i < 8; ++i) {
    code += i == 4 ? "-" : "";
    code += letters[chance % letters.size()];
    chance /= letters.size();
  }
  return code;
}

}  // namespace

People::People(ports::Lane& lane, ports::Network& network, const Doors& doors, LoadSignatures load,
               Bind bind)
    : lane_(lane),
      network_(network),
      doors_(doors),
      load_(std::move(load)),
      bind_(std::move(bind)) {}

std::string People::random_text(int words) const {
  ByteWriter bytes;
  for (int i = 0; i < words; ++i) {
    bytes.u64(lane_.entropy().next());
  }
  return access::to_base64url(bytes.bytes());
}

// ---- by a link

std::string People::once(const std::string& name, const std::string& token) {
  const Instant now = lane_.now();
  std::erase_if(once_, [now](const auto& one) { return one.second.until <= now; });
  if (once_.size() >= once_max) {
    return "";
  }
  const std::string secret = random_text(4);
  once_[secret] = {name, token, now + once_life};
  return "/synod/v1/login?once=" + secret;
}

void People::log_in_once(const std::string& secret, http::Responder responder) {
  const auto link = once_.extract(secret);
  const auto login = link && link.mapped().until > lane_.now()
                         ? doors_.log_in(link.mapped().name, link.mapped().token)
                         : Result<std::string>(Error{
                               ErrorCode::not_found,
                               "This login link was already used, or is older than ten minutes"});
  if (!login) {
    responder.respond(http::text_response(403, login.error().message + "\n"));
    return;
  }
  http::Response response = lead_to("/");
  response.headers.set("Set-Cookie", doors_.cookie(login_cookie, *login, login_life_ms / 1000));
  responder.respond(std::move(response));
}

// ---- by a provider

Status People::why_no_provider() {
  if (signatures_ == nullptr) {
    if (!load_) {
      return Error{ErrorCode::unsupported, "This server does not support single sign-on"};
    }
    SYNOD_TRY_ASSIGN(signatures_, load_());
  }
  return {};
}

Result<ProviderClient*> People::client() {
  const auto& book = doors_.book();
  if (!doors_.are_on() || !book->provider) {
    return Error{ErrorCode::not_found, "Single sign-on is not configured"};
  }
  SYNOD_TRY(why_no_provider());
  if (client_ == nullptr || client_->provider() != *book->provider) {
    client_ = std::make_unique<ProviderClient>(lane_, network_, *signatures_, *book->provider);
  }
  return client_.get();
}

// Only the cluster's servers can tell the rest of a state.
ProviderClient::Way People::way_of(const std::string& state) const {
  const auto derived = [&](const std::string& what) {
    return access::to_base64url(access::hmac_sha256(doors_.key_for(what), state));
  };
  return {state, derived("nonce"), derived("verifier")};
}

void People::come_and_go(const http::Request& request, http::Responder responder) {
  if (const std::string secret = asked(request, "once"); !secret.empty()) {
    log_in_once(secret, std::move(responder));
    return;
  }
  const bool is_back = request.query.contains("code") || request.query.contains("error");
  is_back ? welcome_back(request, std::move(responder)) : send_away(std::move(responder));
}

void People::send_away(http::Responder responder) {
  const auto provider = client();
  if (!provider) {
    responder.respond(http::text_response(404, provider.error().message + "\n"));
    return;
  }
  const ProviderClient::Way way = way_of(random_text(4));
  access::Who kept;
  kept.name = way.state;
  const std::string cookie = access::sealed(kept, now_ms() + way_life_ms, doors_.key_for("way"));
  auto to = std::make_shared<http::Responder>(std::move(responder));
  (*provider)->find_page(way, [this, to, cookie](const Result<std::string>& page) {
    if (!page) {
      refuse(page.error().message, std::move(*to));
      return;
    }
    http::Response response = lead_to(*page);
    response.headers.set("Set-Cookie", doors_.cookie(way_cookie, cookie, way_life_ms / 1000));
    to->respond(std::move(response));
  });
}

void People::refuse(const std::string& why, http::Responder responder) const {
  lane_.log().warning("rights", "single sign-on was denied: {}", why);
  responder.respond(
      http::text_response(403, "Login failed: " + why +
                                   ". Try again, or contact the cluster's administrator: the "
                                   "server log has the same message\n"));
}

void People::welcome_back(const http::Request& request, http::Responder responder) {
  const auto provider = client();
  const std::string state = asked(request, "state");
  const auto kept =
      access::unsealed(cookie_of(request, way_cookie), now_ms(), doors_.key_for("way"));
  if (!provider) {
    refuse(provider.error().message, std::move(responder));
  } else if (!kept || kept->name != state) {
    refuse("the login was not started in this browser, or is older than ten minutes (state)",
           std::move(responder));
  } else if (const std::string error = asked(request, "error"); !error.empty()) {
    refuse("the identity provider reports " + error + " " + asked(request, "error_description"),
           std::move(responder));
  } else {
    auto to = std::make_shared<http::Responder>(std::move(responder));
    (*provider)->redeem(asked(request, "code"), way_of(state),
                        [this, to](const Result<access::Person>& person) {
                          if (person) {
                            know(*person, to);
                          } else {
                            refuse(person.error().message, std::move(*to));
                          }
                        });
  }
}

void People::know(const access::Person& person, const std::shared_ptr<http::Responder>& to) {
  bind_(person, scope_.wrap([this, person, to](const Status& bound) {
    const std::string name = linked_name(*doors_.book(), person);
    const auto login = bound ? doors_.log_in(name) : Result<std::string>(bound.error());
    if (!login) {
      refuse(login.error().message, std::move(*to));
      return;
    }
    lane_.log().info("rights", "{} logged in with single sign-on", name);
    http::Response response = lead_to("/");
    response.headers.add("Set-Cookie", doors_.cookie(login_cookie, *login, login_life_ms / 1000));
    response.headers.add("Set-Cookie", doors_.cookie(way_cookie, "", 0));
    to->respond(std::move(response));
  }));
}

// ---- at a terminal

void People::forget_terminals() {
  std::erase_if(terminals_, [&](const auto& one) { return one.second.until <= lane_.now(); });
}

void People::serve_terminal(const http::Request& request, http::Responder responder) {
  forget_terminals();
  const auto body = json::parse(request.body);
  const std::string secret(body ? (*body)["secret"].as_string() : "");
  if (!doors_.are_on()) {
    responder.respond(
        http::error_response(409, "Access control is off: there is no need to log in"));
    return;
  }
  if (secret.empty()) {
    if (terminals_.size() >= terminals_max) {
      responder.respond(http::error_response(503, "Too many CLI logins are pending"));
      return;
    }
    const std::string code = code_from(lane_.entropy().next());
    const Terminal made{random_text(4), lane_.now() + terminal_life, ""};
    terminals_[code] = made;
    responder.respond(http::json_response(
        200, json::to_string(json::Value::object({{"code", code}, {"secret", made.secret}}))));
    return;
  }
  for (auto it = terminals_.begin(); it != terminals_.end(); ++it) {
    if (access::is_same_secret(it->second.secret, secret)) {
      const std::string login = it->second.login;
      if (!login.empty()) {
        terminals_.erase(it);
      }
      responder.respond(
          http::json_response(200, json::to_string(json::Value::object({{"login", login}}))));
      return;
    }
  }
  responder.respond(http::error_response(404, "This login has expired. Start again: synod login"));
}

void People::confirm(const http::Request& request, http::Responder responder) {
  forget_terminals();
  const access::Who& who = request.pass.who();
  const auto terminal = terminals_.find(request.params.at("code"));
  if (who.name.empty()) {
    responder.respond(http::error_response(401, "Sign in first"));
    return;
  }
  if (terminal == terminals_.end() || !terminal->second.login.empty()) {
    responder.respond(http::error_response(
        404, "No pending CLI login has this code. Start again in the terminal: synod login"));
    return;
  }
  const auto login = doors_.log_in_again(who);
  if (!login) {
    responder.respond(http::error_response(403, login.error().message));
    return;
  }
  terminal->second.login = *login;
  responder.respond(http::json_response(200, "{}"));
}

}  // namespace synod::rights
