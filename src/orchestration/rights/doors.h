// The guard of one server's routes: who the caller is, by what they show, and whether they may.
//
// While rights are open nothing is asked but what the server asked before there were any
// (access::Rules). Once they are on each caller is judged by name, and a proof that is wrong is
// refused: it never falls back to a weaker one. Requests stay under watch while they are open
// (open_requests.h), except those of frameworks and agents: to cut a framework's stream may end its
// tasks, so the master decides that, by renewed().
//
// Source   docs/access-control.md.
// Threads  Confined to its Lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "orchestration/rights/open_requests.h"
#include "orchestration/rights/passwords.h"
#include "platform/access/access.h"
#include "platform/access/identity.h"
#include "platform/access/pass.h"
#include "platform/access/seal.h"
#include "platform/base/planted_tasks.h"
#include "platform/http/guests.h"
#include "platform/http/router.h"
#include "platform/ports/lane.h"
#include "platform/ports/scope.h"

namespace synod::rights {

// What would have been refused while rights are rehearsed.
struct Rehearsed {
  std::uint64_t times = 0;
  std::int64_t last_ms = 0;
};
using RehearsedKey = std::tuple<std::string, access::Right, std::string>;  // who, right, place

class Doors {
 public:
  enum class Words { plain, marathon };                 // how refusals are wrapped
  using Needed = std::map<std::string, access::Right>;  // by place

  // `passwords`: the Lane on which these are tried; nullptr: its own.
  Doors(ports::Lane& lane, access::Rules rules, Words words, ports::Lane* passwords = nullptr);

  // Those whom its own file of credentials names, and who must be one of them.
  void admit(http::Guests guests) { guests_ = std::move(guests); }
  // Until the server has met its cluster it hears only root and who runs it, on this machine.
  void belong_to_cluster() { is_of_cluster_ = true; }
  // It has met it, and does not know the rules yet: nobody is let in on guesses.
  void await();
  void know(std::shared_ptr<const access::Book> book);
  void plant(PlantedTaskBug bug) { planted_ = bug; }
  // nullptr: not known, or never asked for.
  const std::shared_ptr<const access::Book>& book() const { return book_; }

  bool by_certificate() const { return rules_.by_certificate; }
  bool are_on() const { return book_ != nullptr && book_->state == access::State::on; }
  // To whom of its machine's users each server is open until then (access::Book).
  std::string local() const { return book_ == nullptr ? access::for_everyone : book_->local; }

  http::Router::Guard guard();
  // The same handler, for requests whose password is settled: others wait until it was found right,
  // or are refused.
  http::Handler around(http::Handler inner);
  // What a browser keeps for somebody who has shown their token on the page: good at every server
  // of the cluster, for twelve hours, and as long as the token is. The error is for people.
  Result<std::string> log_in(std::string_view name, std::string_view token) const;
  // Tasks show who they are until they end, and no longer.
  void also_asks(std::function<bool(const access::TaskIdentity&)> has_ended) {
    has_ended_ = std::move(has_ended);
  }
  // The same of somebody whose password is right, or whom the provider has named.
  Result<std::string> log_in(const std::string& name) const;
  // Another one for somebody who has one, which ends with it.
  Result<std::string> log_in_again(const access::Who& who) const;
  // The session that a request shows, if this cluster began it: whether or not it is valid by the
  // rules that this server knows.
  std::optional<access::Authentication> session_shown(const http::Request& request) const;
  // A field Set-Cookie. `seconds` 0: the browser forgets it.
  std::string cookie(const std::string& name, const std::string& value, std::int64_t seconds) const;
  // What one seal is good for is no other's: keys made of that of the cluster.
  Bytes key_for(const std::string& purpose) const;
  Passwords& passwords() { return passwords_; }
  // Tells whether the name has this password, or answers why that cannot be said.
  void try_password(Credentials shown, const http::Request& request,
                    std::function<void(std::optional<http::Response> refused)> done);
  // Whether the caller may see anything at all.
  bool hears(const http::Request& request) {
    return judge(request, {access::Right::see, access::Where::behind}).has_value();
  }
  // Whether they may do everything here by what the server asks without rights. Who may not is no
  // operator only because rights are open.
  bool is_operator(const http::Request& request) const;
  // What the same caller may by the rules of this moment: nothing once their credential has ended.
  access::Pass renewed(const access::Pass& pass) const;
  // Why the caller no longer has a valid credential and these rights; nullopt: they have.
  std::optional<std::string> why_lost(const access::Who& who, const Needed& needed) const;
  // An open request is cut when its caller loses any right. From now on only these count for it.
  void depends_only_on(const http::Request& request, Needed needed);
  // How to tell another server of the cluster for whom it is asked; valid as long as the Doors.
  access::Voucher voucher() const;

  const std::map<RehearsedKey, Rehearsed>& rehearsed() const { return rehearsed_; }

 private:
  using Verdict = Result<access::Pass, http::Response>;

  Verdict judge(const http::Request& request, const access::Need& need);
  void watch(const http::Request& request, const access::Pass& pass);
  std::optional<std::string> why_ended(const access::Who& who) const;
  // A new session that rests on this credential.
  Result<std::string> begin_session(const std::string& name, access::Authentication shown) const;
  // Who comes by the server's own socket (platform/ports/socket_path.h) owns everything, whatever
  // is known.
  access::Pass by_socket(const http::Request& request) const;
  // The server knows nothing of its cluster: whom it hears all the same.
  bool is_heard_unknown(const http::Request& request, const access::Need& need) const;
  // A user of this machine to whom the cluster is not open, though it has no rights.
  std::optional<access::Who> outsider(const http::Request& request) const;
  Verdict judge_outsider(access::Who who, const http::Request& request,
                         const access::Need& need) const;
  Result<access::Who, http::Response> who(const http::Request& request) const;
  Result<access::Who, std::string> by_identity(std::string_view identity) const;
  Result<access::Who, std::string> by_token(std::string_view token, std::string_view name) const;
  // Of a request that shows one which nobody has tried lately.
  std::optional<Credentials> untried_password(const http::Request& request) const;
  std::string password_of(const std::string& name) const;
  access::Who named(const std::string& name) const;
  access::Who as_holder(const std::string& hash, const access::Token& token) const;
  // Of a name that the rules have.
  access::Authentication by_account(const std::string& name) const;
  std::optional<access::Authentication> session_in(std::string_view cookie) const;
  Result<access::Who, std::string> by_login(std::string_view cookie) const;
  Result<access::Who, std::string> by_authorization(std::string_view text) const;
  http::Response refusal_for(const access::Who& caller, const http::Request& request,
                             const std::string& hidden, const std::string& why) const;
  http::Response refusal(int status, const std::string& why) const;
  http::Response nobody_known(const http::Request& request, const std::string& why) const;
  // Who the caller is by this server's credentials, whatever the rights are.
  access::Who guest(const http::Request& request) const;
  // The realm of Mesos that asks the caller for a principal, and has heard none; "": none.
  std::string asked_by(const http::Request& request, const access::Need& need,
                       const access::Who& guest) const;
  void rehearse(const access::Who& who, access::Right right, const std::string& place);
  std::int64_t now_ms() const { return lane_.wall().millis; }

  ports::Lane& lane_;
  const access::Rules rules_;
  const Words words_;
  http::Guests guests_;
  std::function<bool(const access::TaskIdentity&)> has_ended_;
  bool is_of_cluster_ = false;
  bool awaits_ = false;
  std::shared_ptr<const access::Book> book_;
  Passwords passwords_;
  OpenRequests open_;
  PlantedTaskBug planted_ = PlantedTaskBug::none;
  std::map<RehearsedKey, Rehearsed> rehearsed_;
  std::shared_ptr<const access::Pass::Missed> missed_;  // what handlers judge goes there, too
  ports::Scope scope_;
};

inline constexpr char login_cookie[] = "synod_login";
inline constexpr std::int64_t login_life_ms = 12LL * 3600 * 1000;

// "" if the browser shows none of that name.
std::string cookie_of(const http::Request& request, std::string_view name);

// The name in a certificate's subject: "ci" of "CN=ci" and "O=shop,CN=ci"; "" if there is none.
std::string name_in_subject(std::string_view subject);

}  // namespace synod::rights
