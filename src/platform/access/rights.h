// Who may do what, where: one model for every door.
//
// A grant says three things: `@shop change /shop`. Where is one tree for apps, jobs and the roles
// of Mesos; what belongs to no folder belongs to "/". The greatest right of all grants that fit
// counts, and nothing is ever denied: so their order never matters.
//
// Purity   Plain values, and functions of their arguments. Times are told, in ms of the wall clock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/access/access.h"
#include "platform/access/authentication.h"
#include "platform/access/limits.h"
#include "platform/access/provider.h"
#include "platform/access/secrets.h"

namespace synod::access {

struct Grant {
  std::string who;            // "ann", "@shop", "/shop/web" (tasks), "known", "anyone"
  Right right = Right::see;   // from `see` on
  std::string place = "/";    // and all below it
  std::int64_t until_ms = 0;  // 0: for good
  std::string why;
  std::string by;  // who granted it

  friend bool operator==(const Grant&, const Grant&) = default;
};

// "@shop change /shop"
std::string to_string(const Grant& grant);
// see, read, change, enter, own; nullopt for any other word.
std::optional<Right> right_of(std::string_view word);

// Who asks, as far as their proofs have shown it.
struct Who {
  std::string name = {};                 // "ann"; "": nobody has shown who they are
  std::vector<std::string> groups = {};  // "shop"
  std::string task_of = {};              // of a task's own identity: the place of its app
  // Of a program on the server's own machine, where rights are open, but not to this user.
  std::string unix_user = {};
  std::string proof = {};          // "token 3fa1", "certificate": for people and for the audit
  std::optional<Grant> only = {};  // of a token that may less than its name
  // Whatever is written: the cluster's own servers, and who holds the key of its registry.
  bool owns_all = false;
  Authentication authentication = {};

  friend bool operator==(const Who&, const Who&) = default;
};
inline constexpr char unknown_user[] = "?";  // whose program has let go of its connection
// As sentences name them: "ann", "a task of /shop/web", "nobody known".
std::string to_string(const Who& who);

enum class State : std::uint8_t {
  open,      // as if there were no rights
  rehearse,  // all is judged, and nothing refused
  on,
};
const char* to_string(State state);

struct Name {
  std::vector<std::string> groups;
  std::string password = {};  // as password.h keeps it; "": there is none
  // Whom the provider means by it: nobody else gets the name. "": a name of this cluster alone.
  std::string subject = {};
  std::int64_t seen_ms = 0;  // when they logged in there last, to the day
  // Sessions that were logged out, by id, until they would have expired.
  std::map<std::string, std::int64_t> logouts = {};
  std::int64_t generation = 0;  // sessions of another one are invalid

  friend bool operator==(const Name&, const Name&) = default;
};

struct Token {
  std::string name;           // whose it is
  std::int64_t until_ms = 0;  // it counts no longer from then on
  std::optional<Grant> only;
  std::int64_t made_ms = 0;
  std::string by;
  Authentication parent = {};  // the credential that created it: it is invalid once that one is

  friend bool operator==(const Token&, const Token&) = default;
};

// Why somebody may not.
struct Refusal {
  // They may not even see the place: they are answered as if it did not exist.
  bool is_hidden = false;
  std::string text;  // who they are taken for, what is missing, where, and who can help
};

// To whom a cluster without rights is open, of the users of its own machines: root and who runs the
// servers, always; besides them nobody, everybody, or a Unix group by its name.
inline constexpr char for_owner[] = "owner";
inline constexpr char for_everyone[] = "everyone";

// All rules, in memory.
struct Book {
  State state = State::open;
  std::string local = for_everyone;  // counts until rights are on
  std::optional<Provider> provider;  // where people log in
  std::map<std::string, Name> names;
  std::map<std::string, Token> tokens;               // by the hash of their text (token.h)
  std::map<std::string, std::vector<Grant>> places;  // never empty lists
  Bytes key;                              // with which servers vouch for callers (seal.h)
  std::map<std::string, Secret> secrets;  // by place, without their values
  LimitsBook limits;
  // By common name: certificates that were issued up to this second are revoked.
  std::map<std::string, std::int64_t> revoked_certificates;

  // Whether anything is refused to them.
  bool judges(const Who& who) const;
  // nullopt: not even to see it. Tasks see the top folder in which their app is.
  std::optional<Right> greatest(const Who& who, std::string_view place, std::int64_t now_ms) const;
  // The grant from which they have it; nullopt if there is none.
  std::optional<Grant> deciding(const Who& who, std::string_view place, std::int64_t now_ms) const;
  // The greatest that they have at any place.
  std::optional<Right> greatest_anywhere(const Who& who, std::int64_t now_ms) const;
  // Whether they may see the place, or anything below it: its folder is shown then.
  bool sees_within(const Who& who, std::string_view place, std::int64_t now_ms) const;
  // nullopt: they may.
  std::optional<Refusal> judge(const Who& who, Right right, std::string_view place,
                               std::int64_t now_ms) const;
  // Those with the right there, as grants name them: "olga", "@ops".
  std::vector<std::string> who_may(Right right, std::string_view place, std::int64_t now_ms) const;
};

// The caller, if they are a user of this machine to whom a cluster without rights is not open.
std::optional<Who> outsider(const std::string& local, const std::optional<ports::UnixUser>& user);

// Why they may do no more, and who can change that.
std::string why_only_see(const Who& outsider);

// Whether a grant to `whom` ("ann", "@shop", "known") counts for them.
bool fits(const std::string& whom, const Who& who);

// Whether `place` is `folder` or lies below it.
bool is_within(std::string_view place, std::string_view folder);

// "/shop/web" for "shop/web", "/shop/web/" and "/shop/x/../web"; never above "/".
std::string place_of_app(std::string_view id);
// "/shop/report" for the job "shop.report".
std::string place_of_job(std::string_view id);
// "/shop/ci" for the role "shop/ci", "/" for "*".
std::string place_of_role(std::string_view role);

}  // namespace synod::access
