// What people and commands ask of the rights of a cluster: /synod/v1/rights, /synod/v1/names and
// /synod/v1/tokens, on every master.
//
// Source   docs/formats/rights.md.
// Threads  Confined to its Lane.
#pragma once

#include <functional>
#include <string>

#include "orchestration/rights/doors.h"
#include "orchestration/rights/keeper.h"
#include "orchestration/rights/limits.h"
#include "orchestration/rights/plans.h"
#include "platform/http/router.h"
#include "platform/json/writer.h"
#include "platform/ports/lane.h"

namespace synod::rights {

// The node controller's, beside the records of access control.
inline constexpr char nodes_record[] = "nodes";
// By that record: a cluster of `synod join` keeps its access control on.
Status may_turn_off(const Result<Bytes>& nodes);

class Api {
 public:
  // Hands a plan to the Keeper, which may live on another Lane; the answer comes on this one.
  using Change = std::function<void(Plan plan, std::function<void(Status)> done, Origin origin)>;

  Api(ports::Lane& lane, Doors& doors, Change change);

  void serve(http::Router& router);
  // Whom this server would have refused: each knows of its own callers.
  static void serve_rehearsed(http::Router& router, const Doors& doors);
  // Why rights cannot be judged here; "" if they can. Asked before they are switched on.
  void also_asks(std::function<std::string()> why_not_on) { why_not_on_ = std::move(why_not_on); }
  // Asked before they are switched from on to another state.
  void asks_before_off(std::function<void(std::function<void(Status)>)> ask) {
    may_turn_off_ = std::move(ask);
  }
  // A URL that logs in once as who has this token; "": there is none.
  void links_by(std::function<std::string(const std::string& name, const std::string& token)> by) {
    link_ = std::move(by);
  }
  // Of which numbers the tasks of a folder get theirs.
  void give_users_of(UserRange users) { users_ = users; }

  // Why this server can use no provider.
  void asks_for_provider(std::function<Status()> why_not) { why_no_provider_ = std::move(why_not); }
  // To a change for somebody who has just logged in.
  void bind(const access::Person& person, std::function<void(Status)> bound);
  // Before the CA revokes them: ends their tokens (plans.h). The caller has checked the permission.
  void revoke_certificates(std::string name, std::int64_t second, std::function<void(Status)> done);

  // Who the caller is, and where they may do what: a member of /synod/v1/me.
  static void tell_who(const access::Pass& pass, const access::Book* book, std::int64_t now_ms,
                       json::Writer& out);

 private:
  using Work = void (Api::*)(const http::Request&, http::Responder);

  void log_in(const http::Request& request, http::Responder responder);
  // With what the browser shows from now on.
  void welcome(const Result<std::string>& login, http::Responder responder) const;
  void log_out(const http::Request& request, http::Responder responder);
  void tell(const http::Request& request, http::Responder responder);
  void set_state(const http::Request& request, http::Responder responder);
  void put_provider(const http::Request& request, http::Responder responder);
  void drop_provider(const http::Request& request, http::Responder responder);
  void grant(const http::Request& request, http::Responder responder);
  void revoke(const http::Request& request, http::Responder responder);
  void set_limits(const http::Request& request, http::Responder responder);  // limits.cc
  void tell_who_may(const http::Request& request, http::Responder responder);
  void tell_whether(const http::Request& request, http::Responder responder);
  static void tell_rehearsed(const Doors& doors, http::Responder responder);
  void put_name(const http::Request& request, http::Responder responder);
  void put_password(const http::Request& request, http::Responder responder);
  // Goes on with what is kept of it, or answers why not.
  void with_password(const std::string& name, const std::string& password,
                     http::Responder responder,
                     std::function<void(std::string record, http::Responder)> then);
  void drop_name(const http::Request& request, http::Responder responder);
  void list_tokens(const http::Request& request, http::Responder responder);
  void make_token(const http::Request& request, http::Responder responder);
  void confirm_credentials(const http::Request& request, http::Responder responder);
  void rotate_key(const http::Request& request, http::Responder responder);
  void end_token(const http::Request& request, http::Responder responder);

  // Makes the change, then answers with `answer` or with the reason.
  void obey(Origin origin, Plan plan, http::Responder responder, std::string answer,
            http::Headers headers = {});
  // Calls `done` once: with the outcome, or when the coordination service takes too long.
  void store(Plan plan, std::function<void(Status)> done, bool is_optional = false,
             Origin origin = {});
  std::shared_ptr<const access::Book> book() const;
  bool owns(const http::Request& request, const std::string& place) const;
  Asker asker_of(const http::Request& request) const;
  void set_state_quota(const http::Request& request, http::Responder responder);
  void issue_ticket(const http::Request& request, http::Responder responder);
  // A namespace's znodes and keys need `change` on it, and those of all need `own` on "/".
  std::optional<http::Response> refuse_state_access(const http::Request& request,
                                                    const std::string& place) const;
  std::int64_t now_ms() const { return lane_.wall().millis; }

  ports::Lane& lane_;
  Doors& doors_;
  const Change change_;
  std::function<std::string()> why_not_on_;
  std::function<void(std::function<void(Status)>)> may_turn_off_;
  std::function<std::string(const std::string&, const std::string&)> link_;
  UserRange users_;
  std::function<Status()> why_no_provider_;
  ports::Scope scope_;
};

}  // namespace synod::rights
