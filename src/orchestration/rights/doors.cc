#include "orchestration/rights/doors.h"

#include <algorithm>
#include <utility>

#include "platform/access/digest.h"
#include "platform/access/password.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"
#include "platform/http/members.h"
#include "platform/json/value.h"
#include "platform/ports/socket_path.h"

namespace synod::rights {
namespace {

using access::Where;
using access::Who;

constexpr std::size_t rehearsed_max = 10'000;

// On every request of our page (docs/formats/console.md).
constexpr char console_header[] = "X-Synod-Console";
constexpr char asks_people[] = "Sign in to view this cluster";
constexpr char asks_programs[] = "Authentication required: run `synod login`, or present a token";

bool starts_with_word(std::string_view text, std::string_view word) {
  return text.size() > word.size() &&
         http::equals_ignoring_case(text.substr(0, word.size()), word) && text[word.size()] == ' ';
}

// Of "Basic ..."; nullopt if it is no pair.
std::optional<Credentials> pair_in(std::string_view basic) {
  const auto pair = text::from_base64(text::trim(basic.substr(5)));
  const std::size_t colon = pair ? pair->find(':') : std::string::npos;
  return colon == std::string::npos || colon == 0
             ? std::nullopt
             : std::optional(Credentials{pair->substr(0, colon), pair->substr(colon + 1)});
}

// What answers look at, without the body.
http::Request head_of(const http::Request& request) {
  http::Request head;
  head.method = request.method;
  head.headers = request.headers;
  head.peer = request.peer;
  return head;
}

// Clients of Consul's API, which only reads, have a header and a parameter for the token.
std::optional<std::string> authorization_of(const http::Request& request) {
  if (const std::string* shown = request.headers.find("Authorization")) {
    return *shown;
  }
  std::string_view token = request.headers.get("X-Consul-Token");
  if (const auto named = request.query.find("token");
      token.empty() && named != request.query.end()) {
    token = named->second;
  }
  if (request.method == "GET" && request.path.starts_with("/v1/") &&
      access::looks_like_token(token)) {
    return "Bearer " + std::string(token);
  }
  return std::nullopt;
}

bool crossed_network_in_plaintext(const http::Request& request) {
  return !request.by_tls && !request.user && !request.peer.address.host.empty() &&
         !ports::is_loopback(request.peer.address);
}

// Whether others on the network have seen a secret of the caller's.
bool was_readable(const http::Request& request) {
  return crossed_network_in_plaintext(request) &&
         (authorization_of(request) || !cookie_of(request, login_cookie).empty());
}

// A browser tries HTTP first, where the console's form would send a password in plaintext.
bool needs_https(const http::Request& request) {
  return crossed_network_in_plaintext(request) && request.method == "GET" &&
         request.headers.has("Host") && request.headers.get("Accept").starts_with("text/html");
}

std::string place_of(const http::Request& request, Where where) {
  const auto param = [&](const char* name) -> std::string {
    const auto it = request.params.find(name);
    return it == request.params.end() ? "" : it->second;
  };
  return where == Where::app   ? access::place_of_app(param("id"))
         : where == Where::job ? access::place_of_job(param("job"))
                               : "/";
}

// What held before there were rights holds on: who is heard at all, and which pages may ask. Once
// they are on a framework may show a token instead; agents' routes ask for certificates themselves.
std::optional<http::Response> refused_as_before(const access::Rules& rules,
                                                const http::Request& request,
                                                const access::Need& need, bool is_on) {
  const bool by_token =
      is_on && need.right == access::Right::take_part && request.headers.has("Authorization");
  return by_token || (is_on && need.right >= access::Right::see)
             ? std::nullopt
             : http::refuse(rules, request, need.right);
}

std::optional<access::Refusal> why_not(const access::Book& book, const Who& caller,
                                       const access::Need& need, const std::string& place,
                                       std::int64_t now_ms) {
  if (need.where != Where::behind) {
    return book.judge(caller, need.right, place, now_ms);
  }
  const auto most = book.greatest_anywhere(caller, now_ms);
  return most && *most >= need.right
             ? std::nullopt
             : std::optional(
                   access::Refusal{false, to_string(caller) + " does not have the permission " +
                                              std::string(to_string(need.right)) + " on any path"});
}

}  // namespace

std::string cookie_of(const http::Request& request, std::string_view name) {
  for (const std::string_view one : text::split_trimmed(request.headers.get("Cookie"), ';')) {
    if (one.starts_with(name) && one.size() > name.size() && one[name.size()] == '=') {
      return std::string(one.substr(name.size() + 1));
    }
  }
  return "";
}

std::string name_in_subject(std::string_view subject) {
  constexpr std::string_view common_name = "CN=";
  for (const std::string_view part : text::split_trimmed(subject, ',')) {
    if (part.starts_with(common_name)) {
      return std::string(part.substr(common_name.size()));
    }
  }
  return "";
}

Doors::Doors(ports::Lane& lane, access::Rules rules, Words words, ports::Lane* passwords)
    : lane_(lane),
      rules_(std::move(rules)),
      words_(words),
      passwords_(lane, passwords == nullptr ? lane : *passwords),
      open_(lane) {
  missed_ = std::make_shared<const access::Pass::Missed>(
      scope_.wrap([this](const Who& who, access::Right right, const std::string& place) {
        rehearse(who, right, place);
      }));
}

void Doors::await() { awaits_ = true; }

void Doors::know(std::shared_ptr<const access::Book> book) {
  if (planted_ == PlantedTaskBug::revoked_token_stays_valid && book_ != nullptr) {
    auto both = std::make_shared<access::Book>(*book);
    both->tokens.insert(book_->tokens.begin(), book_->tokens.end());
    book = std::move(both);
  }
  book_ = std::move(book);
}

http::Router::Guard Doors::guard() {
  return [this](const http::Request& request, const access::Need& need) -> Verdict {
    if (ports::is_socket_path(request.peer.address.host)) {
      return by_socket(request);
    }
    if (planted_ == PlantedTaskBug::serves_before_rights_are_known && book_ == nullptr) {
      return access::Pass::to_all();
    }
    Verdict verdict = judge(request, need);
    if (verdict && need.where != Where::open && need.right >= access::Right::see) {
      watch(request, *verdict);
    }
    if (!verdict || !guests_.acls) {
      return verdict;
    }
    access::Pass pass = verdict->behind(guests_.acls);
    auto closed = http::refuse_by_acls(pass, request);
    return closed ? Verdict(*std::move(closed)) : Verdict(std::move(pass));
  };
}

access::Pass Doors::by_socket(const http::Request& request) const {
  Who who;
  who.name = request.user ? request.user->name : "";
  who.proof = "the master's own socket";
  who.owns_all = true;
  return book_ == nullptr || book_->state == access::State::open
             ? access::Pass::to_all(std::move(who))
             : access::Pass(std::move(who), book_, now_ms());
}

bool Doors::is_heard_unknown(const http::Request& request, const access::Need& need) const {
  if (need.where == Where::open) {
    return true;
  }
  // Who takes part is turned away until there is a leader, and then judged.
  const bool is_judged_later = !is_of_cluster_ || need.right < access::Right::see;
  return request.user ? request.user->is_owner : is_judged_later;
}

bool Doors::is_operator(const http::Request& request) const {
  return !http::refuse(rules_, request, access::Right::own) && !outsider(request);
}

// Where certificates are shown, these say who asks.
std::optional<Who> Doors::outsider(const http::Request& request) const {
  if (book_ == nullptr || rules_.by_certificate || book_->local == access::for_everyone ||
      ports::is_socket_path(request.peer.address.host)) {
    return std::nullopt;
  }
  if (const std::string* vouched = request.headers.find(access::sealed_header)) {
    // Clocks need not agree before there are rights.
    const auto told = access::unsealed(*vouched, 0, book_->key);
    if (!told || !told->unix_user.empty()) {
      return told ? *told : Who{.unix_user = access::unknown_user};
    }
  }
  return access::outsider(book_->local, request.user);
}

Doors::Verdict Doors::judge_outsider(Who who, const http::Request& request,
                                     const access::Need& need) const {
  access::Pass pass(std::move(who), book_, now_ms());
  if (need.where == Where::open || need.right == access::Right::execute) {
    return pass;
  }
  // Who takes part starts tasks as any user.
  const auto right = need.right == access::Right::take_part ? access::Right::own : need.right;
  const auto refused = pass.judge(right, place_of(request, need.where));
  return refused ? Verdict(refusal(403, refused->text)) : pass;
}

access::Voucher Doors::voucher() const {
  return [this](const Who& who) -> std::string {
    // While rights are open every server obeys the others, but for whom they obey only half, and
    // for principals.
    const bool is_told = book_ != nullptr && !book_->key.empty() &&
                         (book_->state != access::State::open || who != Who());
    return !is_told ? "" : access::sealed(who, now_ms() + access::seal_life_ms, book_->key);
  };
}

http::Response Doors::refusal(int status, const std::string& why) const {
  return words_ == Words::plain
             ? http::text_response(status, why + "\n")
             : http::json_response(status,
                                   json::to_string(json::Value::object({{"message", why}})));
}

http::Response Doors::nobody_known(const http::Request& request, const std::string& why) const {
  http::Response response = refusal(401, why);
  // Browsers would open a window of their own above the page's form.
  response.headers.set("WWW-Authenticate", request.headers.has(console_header)
                                               ? "Bearer"
                                               : "Basic realm=\"Synod\", Bearer");
  return response;
}

Who Doors::as_holder(const std::string& hash, const access::Token& token) const {
  Who who = named(token.name);
  who.only = token.only;
  who.proof = "token " + access::short_name_of_token(hash);
  who.authentication.token = hash;
  return who;
}

access::Authentication Doors::by_account(const std::string& name) const {
  return {.account = name, .fingerprint = access::fingerprint_of(book_->names.at(name))};
}

Who Doors::named(const std::string& name) const {
  Who who;
  who.name = name;
  if (const auto known = book_->names.find(name); known != book_->names.end()) {
    who.groups = known->second.groups;
  }
  return who;
}

Result<Who, std::string> Doors::by_token(std::string_view token, std::string_view name) const {
  if (name.empty() && !access::looks_like_token(token) && token.contains('.')) {
    return by_login(token);  // a terminal's
  }
  if (access::looks_like_token(token) && !access::is_whole_token(token)) {
    return std::unexpected("This token is incomplete or mistyped");
  }
  const std::string hash = access::hash_of_token(token);
  const auto it = book_->tokens.find(hash);
  if (it == book_->tokens.end() || (!name.empty() && name != it->second.name)) {
    return std::unexpected(name.empty() ? "This token is unknown or was revoked"
                                        : "Wrong name or password");
  }
  Who who = as_holder(hash, it->second);
  if (auto ended = why_ended(who)) {
    return std::unexpected(*std::move(ended));
  }
  return who;
}

Result<Who, std::string> Doors::by_identity(std::string_view shown) const {
  const auto identity = access::identity_in(shown, now_ms(), book_->key);
  if (!identity || (has_ended_ && has_ended_(*identity))) {
    return std::unexpected(
        "This workload identity belongs to no running task: it is valid for one day, and only "
        "until its task terminates");
  }
  return access::who_is(*identity);
}

std::string Doors::password_of(const std::string& name) const {
  if (book_ == nullptr) {
    return "";
  }
  const auto it = book_->names.find(name);
  // Who logs in at the provider must be locked out when the provider says so.
  return it == book_->names.end() || !it->second.subject.empty() ? "" : it->second.password;
}

std::optional<Credentials> Doors::untried_password(const http::Request& request) const {
  const std::string_view shown = request.headers.get("Authorization");
  if (book_ == nullptr || book_->state == access::State::open ||
      !starts_with_word(shown, "Basic") || request.headers.has(access::sealed_header)) {
    return std::nullopt;
  }
  auto pair = pair_in(shown);
  const bool is_settled = !pair || access::looks_like_token(pair->password) ||
                          !guests_.name_in(request).empty() ||
                          passwords_.remembers(*pair, password_of(pair->name));
  return is_settled ? std::nullopt : std::move(pair);
}

void Doors::try_password(Credentials shown, const http::Request& request,
                         std::function<void(std::optional<http::Response>)> done) {
  using Kind = Passwords::Outcome::Kind;
  const std::string name = shown.name;
  const std::string record = password_of(name);
  passwords_.check(
      std::move(shown), record, request.peer.address.host,
      [this, name, record, request = head_of(request), done](Passwords::Outcome outcome) {
        // It may have been changed while it was checked.
        if (outcome.kind == Kind::right &&
            access::salt_of(record) == access::salt_of(password_of(name))) {
          done(std::nullopt);
        } else if (outcome.kind == Kind::right || outcome.kind == Kind::wrong) {
          done(nobody_known(request, "Wrong name or password"));
        } else if (outcome.kind == Kind::busy) {
          done(refusal(503, "Too many password checks are in progress. Try again"));
        } else {
          const std::int64_t seconds = outcome.wait.millis() / 1000 + 1;
          http::Response later = refusal(429, "Too many failed login attempts. Try again in " +
                                                  std::to_string(seconds) + " seconds");
          later.headers.set("Retry-After", std::to_string(seconds));
          done(std::move(later));
        }
      });
}

http::Handler Doors::around(http::Handler inner) {
  return [this, inner = std::move(inner)](http::Request request, http::Responder responder) {
    request.exchange = responder.exchange();
    auto shown = untried_password(request);
    if (!shown) {
      inner(std::move(request), std::move(responder));
      return;
    }
    struct Held {
      http::Request request;
      http::Responder responder;
    };
    auto held = std::make_shared<Held>(Held{std::move(request), std::move(responder)});
    try_password(*std::move(shown), held->request,
                 [this, inner, held](std::optional<http::Response> refused) {
                   // A rehearsal refuses nobody.
                   if (refused && are_on()) {
                     held->responder.respond(*std::move(refused));
                   } else {
                     inner(std::move(held->request), std::move(held->responder));
                   }
                 });
  };
}

Result<Who, std::string> Doors::by_authorization(std::string_view text) const {
  constexpr std::string_view of_dcos = "token=";
  if (const std::string_view shown = text.substr(text.find(' ') + 1);
      starts_with_word(text, "Bearer") && access::looks_like_identity(shown)) {
    return by_identity(shown);
  }
  if (starts_with_word(text, "Bearer")) {
    return by_token(text::trim(text.substr(6)), "");
  }
  if (text.starts_with(of_dcos)) {
    return by_token(text.substr(of_dcos.size()), "");
  }
  if (const auto shown = access::credential_in(text);
      shown && guests_.credentials && guests_.credentials()->holds(*shown)) {
    Who who = named(shown->principal);
    who.proof = "this server's credentials";
    who.owns_all = guests_.own_everything;
    return who;
  }
  if (starts_with_word(text, "Basic")) {
    const auto shown = pair_in(text);
    if (!shown) {
      return std::unexpected("Basic authentication needs NAME:PASSWORD");
    }
    if (access::looks_like_token(shown->password)) {
      return by_token(shown->password, shown->name);
    }
    if (!passwords_.remembers(*shown, password_of(shown->name))) {
      return std::unexpected("Wrong name or password");
    }
    Who who = named(shown->name);
    who.proof = "password";
    who.authentication = by_account(shown->name);
    if (auto ended = why_ended(who)) {
      return std::unexpected(*std::move(ended));
    }
    return who;
  }
  return std::unexpected("\"Authorization\" must begin with Bearer, Basic or token=");
}

Result<Who, http::Response> Doors::who(const http::Request& request) const {
  if (const std::string* vouched = request.headers.find(access::sealed_header)) {
    // This server may know of a revocation that the other has not heard of.
    if (auto told = access::unsealed(*vouched, now_ms(), book_->key)) {
      if (const auto ended = why_ended(*told)) {
        return nobody_known(request, *ended);
      }
      return access::with_current_groups(*book_, *std::move(told));
    }
    return nobody_known(request, "The server that forwarded this request is not trusted");
  }
  if (const auto shown = authorization_of(request)) {
    auto told = by_authorization(*shown);
    if (told) {
      return *std::move(told);
    }
    return nobody_known(request, told.error());
  }
  if (const std::string cookie = cookie_of(request, login_cookie); !cookie.empty()) {
    auto told = by_login(cookie);
    if (told) {
      return *std::move(told);
    }
    return nobody_known(request, told.error());
  }
  Who who = named(name_in_subject(request.peer.certificate_subject));
  who.proof = who.name.empty() ? "" : "certificate";
  // Until then it proves nothing, and the first administrator's token has no parent.
  if (!who.name.empty() && are_on()) {
    who.authentication = {.since_ms = std::int64_t{request.peer.certificate_issued_s} * 1000,
                          .until_ms = std::int64_t{request.peer.certificate_expires_s} * 1000,
                          .certificate = who.name};
  }
  if (const auto why = access::why_unconfirmed(*book_, who.authentication);
      why && !http::user_credential_of(request).empty()) {
    return nobody_known(request, *why);
  }
  return who;
}

// Servers of the cluster need no principal: they vouch for each other.
Who Doors::guest(const http::Request& request) const {
  const std::string* vouched = request.headers.find(access::sealed_header);
  if (vouched != nullptr && book_ != nullptr && (guests_.credentials || guests_.acls)) {
    if (auto told = access::unsealed(*vouched, are_on() ? now_ms() : 0, book_->key);
        told && *told != Who()) {
      return *std::move(told);
    }
  }
  return {.name = guests_.name_in(request)};
}

std::string Doors::asked_by(const http::Request& request, const access::Need& need,
                            const Who& guest) const {
  // Then rights ask everybody.
  const bool is_judged = book_ != nullptr && book_->state == access::State::on;
  const bool is_known =
      !guest.name.empty() || guest.owns_all || !request.peer.certificate_subject.empty();
  return is_known || is_judged ? "" : guests_.asks(request, need);
}

void Doors::rehearse(const Who& who, access::Right right, const std::string& place) {
  const RehearsedKey key{to_string(who), right, place};
  if (rehearsed_.size() >= rehearsed_max && !rehearsed_.contains(key)) {
    return;
  }
  Rehearsed& seen = rehearsed_[key];
  ++seen.times;
  seen.last_ms = now_ms();
}

// `hidden`: what is said to who only reads, as if nothing were there; "" if they may know of it.
http::Response Doors::refusal_for(const Who& caller, const http::Request& request,
                                  const std::string& hidden, const std::string& why) const {
  if (caller.name.empty() && caller.task_of.empty()) {
    return nobody_known(request, request.headers.has(console_header) ? asks_people : asks_programs);
  }
  const bool only_reads = request.method == "GET" || request.method == "HEAD";
  http::Response response =
      only_reads && !hidden.empty() ? refusal(404, hidden) : refusal(403, why);
  response.refused = caller;
  return response;
}

Doors::Verdict Doors::judge(const http::Request& request, const access::Need& need) {
  if (book_ == nullptr && awaits_ && need.where != Where::open) {
    return refusal(503, "This server is still starting and has not loaded the permissions yet");
  }
  const bool is_on = are_on();
  // Whether it is healthy, and what else says nothing of a cluster.
  if (book_ == nullptr && is_of_cluster_ && need.where == Where::open && rules_.by_certificate &&
      request.peer.certificate_subject.empty()) {
    return access::Pass();
  }
  if (book_ == nullptr && !is_heard_unknown(request, need)) {
    return refusal(503,
                   "This server has not connected to its cluster yet: the coordinators may have "
                   "no quorum. Until it has loaded the permissions, it accepts only root and the "
                   "user who started it: run synod status as root on its machine");
  }
  if (is_on && rules_.by_certificate && needs_https(request)) {
    return http::redirect_response("https://" + std::string(request.headers.get("Host")) +
                                   request.target);
  }
  if (is_on && was_readable(request)) {
    return refusal(
        403,
        "Use HTTPS. Your credential was sent in plaintext and may have been exposed: change it");
  }
  if (auto refused = refused_as_before(rules_, request, need, is_on)) {
    return *std::move(refused);
  }
  Who guest = this->guest(request);
  if (const std::string realm = asked_by(request, need, guest); !realm.empty()) {
    return http::who_are_you(realm);
  }
  // Who shows a principal is known, whatever user they are.
  if (!is_on && guest.name.empty()) {
    if (auto stranger = outsider(request)) {
      return judge_outsider(*std::move(stranger), request, need);
    }
  }
  if (book_ == nullptr || book_->state == access::State::open) {
    return access::Pass::to_all(std::move(guest));
  }
  auto caller = who(request);
  if (!caller) {
    // An agent that has registered stays, whatever becomes of its principal.
    if (is_on && need.where != Where::open && !guests_.is_from_agent(request)) {
      return std::move(caller.error());
    }
    caller = Who();
  }
  access::Pass pass(*caller, book_, now_ms());
  pass.tell_missed(missed_);
  if (need.where == Where::open || need.right < access::Right::see) {
    return pass;
  }
  const std::string place = place_of(request, need.where);
  const auto refused = why_not(*book_, *caller, need, place, now_ms());
  if (!refused) {
    return pass;
  }
  if (!is_on) {
    rehearse(*caller, need.right, place);
    return pass;
  }
  const bool hides = refused->is_hidden && need.where != Where::root;
  return refusal_for(*caller, request, hides ? "Not found: " + place : "", refused->text);
}

}  // namespace synod::rights
