#include "orchestration/rights/plans.h"

#include <algorithm>
#include <utility>

#include "platform/access/cluster_key.h"
#include "platform/access/pass.h"
#include "platform/access/records.h"
#include "platform/access/token.h"
#include "platform/access/validity.h"
#include "platform/base/input_limits.h"

namespace synod::rights {
namespace {

using access::Book;
using access::Grant;
using access::Right;
using access::Who;

constexpr std::size_t logouts_max = 100;
constexpr std::int64_t clock_skew_ms = 3600LL * 1000;

Error refuse(std::string why) { return {ErrorCode::permission_denied, std::move(why)}; }
Error wrong(std::string why) { return {ErrorCode::invalid_argument, std::move(why)}; }

// The server that let the request in may have had older rules than those that are changed.
std::optional<Error> ended(const Asker& asker, const Book& book) {
  const auto why =
      asker.is_open ? std::nullopt : why_invalid(book, asker.who.authentication, asker.now_ms);
  return why ? std::optional(refuse(*why)) : std::nullopt;
}

// nullopt: the asker has the right there.
std::optional<Error> missing(const Asker& asker, const Book& book, Right right,
                             const std::string& place) {
  if (asker.is_open) {
    return std::nullopt;
  }
  if (auto error = ended(asker, book)) {
    return error;
  }
  const auto refusal = book.judge(with_current_groups(book, asker.who), right, place, asker.now_ms);
  return refusal ? std::optional(refuse(refusal->text)) : std::nullopt;
}

// Each looks after their own credentials; whoever owns the cluster after those of everybody.
std::optional<Error> missing_for(const Asker& asker, const Book& book, const std::string& name) {
  return name == asker.who.name && !name.empty() ? ended(asker, book)
                                                 : missing(asker, book, Right::own, "/");
}

// Every server keeps all grants, so a team cannot add to them without end.
Status check_grants_of_namespace(const Book& book, const std::string& place) {
  constexpr std::size_t grants_max = 10'000;
  const std::string top = access::top_of(place);
  std::size_t count = 0;
  for (auto it = book.places.lower_bound(top);
       it != book.places.end() && it->first.starts_with(top); ++it) {
    count += access::top_of(it->first) == top ? it->second.size() : 0;
  }
  return count < grants_max ? Status()
                            : wrong(top + " has " + std::to_string(count) +
                                    " grants; only an owner of / can add more");
}

bool is_letter_of_names(char letter) {
  return static_cast<unsigned char>(letter) > ' ' && letter != 0x7f && letter != ':' &&
         letter != '/';
}

Status check_name(const std::string& name, const char* what) {
  if (name.empty() || !std::all_of(name.begin(), name.end(), is_letter_of_names)) {
    return wrong("\"" + name + "\" is not a valid " + what +
                 ": it must not be empty or contain a space, colon or slash");
  }
  if (name.size() > limits::rights_name.value) {
    return wrong(limits::past(limits::rights_name));
  }
  return {};
}

// Providers have groups such as "Shop Admins" and "org:team".
Status check_group(const std::string& group) {
  const bool is_printable = std::all_of(group.begin(), group.end(), [](char letter) {
    return letter == ' ' || letter == ':' || is_letter_of_names(letter);
  });
  if (group.empty() || !is_printable) {
    return wrong("\"" + group + "\" is not a valid group: it must not be empty or contain a slash");
  }
  if (group.size() > limits::rights_name.value) {
    return wrong(limits::past(limits::rights_name));
  }
  return {};
}

std::string place_node(const std::string& place) {
  return "places/" + access::node_of_place(place);
}

// The grants of a place with one more. A lasting grant replaces all that the same `who` had there.
// A temporary one replaces only a temporary one of the same right, so the others outlast it.
std::vector<Grant> with(const Book& book, const Grant& grant, std::int64_t now_ms) {
  const auto stays = [&](const Grant& other) {
    return other.who != grant.who ||
           (grant.until_ms != 0 &&
            (other.until_ms == 0 || (other.until_ms > now_ms && other.right != grant.right)));
  };
  std::vector<Grant> grants;
  if (const auto it = book.places.find(grant.place); it != book.places.end()) {
    std::copy_if(it->second.begin(), it->second.end(), std::back_inserter(grants), stays);
  }
  grants.push_back(grant);
  return grants;
}

// Whether anybody would still own everything, for good.
bool has_owner_without(const Book& book, const std::string& who) {
  const auto it = book.places.find("/");
  return it != book.places.end() &&
         std::any_of(it->second.begin(), it->second.end(), [&](const Grant& grant) {
           return grant.right == Right::own && grant.until_ms == 0 && grant.who != who;
         });
}

Error last_owner(const std::string& who) {
  return {ErrorCode::busy, who + " is the last owner of /. Add another owner first: " +
                               "synod acl grant NAME own /"};
}

// The writes, and the deletion of all tokens whose parent they revoke. Servers would reject these
// anyway, but lists would show them.
Writes with_descendants(const Book& book, Writes writes) {
  Book after = book;
  for (const auto& [node, record] : writes) {
    if (!record || !access::take_record(&after, node, *record)) {
      access::drop_record(&after, node);
    }
  }
  for (const auto& [hash, token] : after.tokens) {
    if (is_revoked(after, token.parent)) {
      writes["tokens/" + hash] = std::nullopt;
    }
  }
  return writes;
}

Result<access::Token> created_by(const Asker& asker, const Book& book, access::Token token) {
  if (asker.who.only) {
    return refuse("A restricted token cannot create tokens");
  }
  if (!asker.is_open && !asker.who.task_of.empty()) {
    return refuse("A workload identity cannot create a token, which would outlive the task");
  }
  return as_child(std::move(token), asker.who.authentication, book, asker.now_ms);
}

// With this very request, by Basic authentication.
bool has_shown_password(const Who& who) {
  return who.authentication.sessions.empty() && !who.authentication.fingerprint.empty();
}

// A password never expires, so nothing that does may give its own name one.
Status check_new_password(const Asker& asker, const Book& book, const std::string& name,
                          const access::Name& before, const std::string& verified) {
  if (!before.subject.empty()) {
    return refuse(name + " uses single sign-on and has no password here");
  }
  if (asker.who.only) {
    return refuse("A restricted token cannot change a password");
  }
  if (asker.is_open || asker.who.owns_all || name != asker.who.name) {
    return {};
  }
  if (!before.password.empty()) {
    return has_shown_password(asker.who) || verified == fingerprint_of(before)
               ? Status()
               : refuse(
                     "To change your own password, give the current one (\"old_password\"): "
                     "synod user password " +
                     name);
  }
  // The first administrator begins with nothing but a token.
  const auto token = book.tokens.find(asker.who.authentication.token);
  const bool is_derived =
      token != book.tokens.end() && token->second.parent != access::Authentication();
  return is_derived || missing(asker, book, Right::own, "/")
             ? refuse(name + " has no password. Another owner of / sets the first one")
             : Status();
}

// Whoever got the name would get what it has.
bool is_taken(const Book& book, const std::string& name) {
  const auto is_granted = [&name](const auto& place) {
    return std::ranges::contains(place.second, name, &Grant::who);
  };
  return book.names.contains(name) || name == access::own_principal ||
         std::any_of(book.places.begin(), book.places.end(), is_granted) ||
         std::any_of(book.tokens.begin(), book.tokens.end(),
                     [&name](const auto& token) { return token.second.name == name; });
}

// Whether the asker owns everything that the name can do: it is no person, and all its grants and
// tokens are restricted to the asker's paths. True of a name that nobody has yet.
bool is_service_account_of(const Asker& asker, const Book& book, const std::string& name) {
  const auto owns = [&](const std::string& place) {
    return !missing(asker, book, Right::own, place);
  };
  const auto known = book.names.find(name);
  if (name == access::own_principal || name == "known" || name == "anyone" ||
      name.starts_with('@') || (known != book.names.end() && known->second != access::Name())) {
    return false;
  }
  bool has_grant = false;
  for (const auto& [place, grants] : book.places) {
    const bool is_here = std::ranges::contains(grants, name, &Grant::who);
    if (is_here && !owns(place)) {
      return false;
    }
    has_grant = has_grant || is_here;
  }
  return (has_grant || known == book.names.end()) &&
         std::ranges::all_of(book.tokens, [&](const auto& one) {
           const access::Token& token = one.second;
           return token.name != name || (token.only && owns(token.only->place));
         });
}

// The grant that the token of a team's service account needs, if the name lacks it.
Result<Writes> service_account_writes(const Asker& asker, const Book& book,
                                      const access::Token& token, const Error& refusal) {
  if (!token.only || missing(asker, book, Right::own, token.only->place)) {
    return refuse(refusal.message +
                  ". The owner of a path can create a token that is restricted to it: synod token "
                  "new NAME --only 'change PATH'");
  }
  if (!is_service_account_of(asker, book, token.name)) {
    return refuse("The name " + token.name +
                  " is in use outside of your paths: choose another one");
  }
  if (!book.names.contains(token.name) && book.names.size() >= limits::rights_names.value) {
    return wrong(limits::past(limits::rights_names));
  }
  const Grant& only = *token.only;
  const auto has = book.greatest({.name = token.name}, only.place, asker.now_ms);
  return has && *has >= only.right && book.names.contains(token.name)
             ? Writes()
             : to_grant({token.name, only.right, only.place, 0, "a service account", ""},
                        asker)(book);
}

// The name of somebody who logs in at the provider for the first time. They may have chosen it
// there, so a prefix keeps them from one that an administrator will use later.
Result<std::string> name_at_first_login(const Book& book, access::Person person) {
  if (person.name.empty()) {
    return refuse("the identity provider returned no name");
  }
  person.name.insert(0, "sso.");
  SYNOD_TRY(check_name(person.name, "name"));
  const auto it = book.names.find(person.name);
  if (it != book.names.end() && !it->second.subject.empty()) {
    return refuse("the name " + person.name +
                  " belongs to another account at the identity provider");
  }
  if (is_taken(book, person.name)) {
    const bool has_password = it != book.names.end() && !it->second.password.empty();
    return refuse(
        person.name +
        (has_password ? " is a local user with a password" : " is already a name in this cluster") +
        ". If it is yours, an owner of / can link it to your account, whose subject is " +
        person.subject.substr(person.subject.find(' ') + 1) +
        ": synod user add NAME --subject SUBJECT");
  }
  if (book.names.size() >= limits::rights_names.value) {
    return wrong(limits::past(limits::rights_names));
  }
  return person.name;
}

// Sessions of whoever had the name before, even with the same subject, stay invalid.
void link(access::Name* name, const std::string& subject, std::int64_t now_ms) {
  name->subject = subject;
  name->password.clear();
  name->logouts.clear();
  name->generation = std::max(name->generation + 1, now_ms);
  name->seen_ms = now_ms;
}

}  // namespace

Status check_whom(const std::string& who) {
  if (who.starts_with('/')) {
    return check_place(who);
  }
  return who.starts_with('@') ? check_group(who.substr(1)) : check_name(who, "name");
}

Status check_place(const std::string& place) {
  const auto levels = static_cast<std::size_t>(std::count(place.begin(), place.end(), '/'));
  if (place.size() > limits::rights_place.value) {
    return wrong(limits::past(limits::rights_place));
  }
  if (levels > limits::rights_levels.value) {
    return wrong(limits::past(limits::rights_levels));
  }
  const bool is_plain = std::all_of(place.begin(), place.end(), [](char letter) {
    return letter == '/' || is_letter_of_names(letter);
  });
  if (!is_plain) {
    return wrong("a path must not contain spaces or colons: " + place);
  }
  return {};
}

Status check_life(std::uint64_t token_life_ms) {
  constexpr std::uint64_t day_ms = 24ULL * 3600 * 1000;
  if (token_life_ms < 1000) {
    return wrong("a token's lifetime must be at least one second");
  }
  if (token_life_ms > limits::token_life.value * day_ms) {
    return wrong(limits::past(limits::token_life));
  }
  return {};
}

Plan to_state(access::State state, std::string admin, std::string token_hash,
              std::int64_t token_until_ms, Asker asker, std::string local) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, "/")) {
      return *error;
    }
    if (!local.empty()) {
      SYNOD_TRY(check_name(local, "Unix group"));
    }
    Writes writes;
    writes["state"] = access::record_of_state(state, local.empty() ? book.local : local);
    if (!admin.empty()) {
      SYNOD_TRY(check_name(admin, "name"));
      const Grant grant{admin, Right::own, "/", 0, "the first administrator", to_string(asker.who)};
      writes[place_node("/")] = access::record_of(with(book, grant, asker.now_ms));
      SYNOD_TRY_ASSIGN(const access::Token token, created_by(asker, book,
                                                             {admin, token_until_ms, std::nullopt,
                                                              asker.now_ms, to_string(asker.who)}));
      writes["tokens/" + token_hash] = access::record_of(token);
      if (!book.names.contains(admin)) {
        writes["names/" + admin] = access::record_of(access::Name());
      }
    } else if (state == access::State::on && !has_owner_without(book, "")) {
      return Error{ErrorCode::busy,
                   "The cluster would have no owner. Name the first administrator: synod acl on "
                   "--admin NAME"};
    }
    return writes;
  };
}

Plan to_grant(Grant grant, Asker asker) {
  return [grant = std::move(grant), asker = std::move(asker)](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, grant.place)) {
      return *error;
    }
    SYNOD_TRY(check_whom(grant.who));
    SYNOD_TRY(check_place(grant.place));
    if (grant.until_ms != 0 && grant.until_ms <= asker.now_ms) {
      return wrong("this grant would already be expired");
    }
    Grant made = grant;
    made.by = to_string(asker.who);
    const std::vector<Grant> grants = with(book, made, asker.now_ms);
    if (grants.size() > limits::rights_grants.value) {
      return wrong(limits::past(limits::rights_grants));
    }
    const auto before = book.places.find(grant.place);
    if ((before == book.places.end() || grants.size() > before->second.size()) &&
        missing(asker, book, Right::own, "/")) {
      SYNOD_TRY(check_grants_of_namespace(book, grant.place));
    }
    // An owner who is given less for good is one less.
    const bool is_less = grant.right != Right::own && grant.until_ms == 0;
    if (grant.place == "/" && is_less && has_owner_without(book, "") &&
        !has_owner_without(book, grant.who)) {
      return last_owner(grant.who);
    }
    return Writes{{place_node(grant.place), access::record_of(grants)}};
  };
}

Plan to_revoke(std::string who, std::string place, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, place)) {
      return *error;
    }
    const auto it = book.places.find(place);
    std::vector<Grant> left = it == book.places.end() ? std::vector<Grant>() : it->second;
    if (std::erase_if(left, [&](const Grant& grant) { return grant.who == who; }) == 0) {
      return Error{ErrorCode::not_found, who + " has no grant at " + place};
    }
    if (place == "/" && book.state == access::State::on && !has_owner_without(book, who)) {
      return last_owner(who);
    }
    return Writes{
        {place_node(place), left.empty() ? std::nullopt : std::optional(access::record_of(left))}};
  };
}

Plan to_name(std::string name, access::Name value, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, "/")) {
      return *error;
    }
    SYNOD_TRY(check_name(name, "name"));
    if (value.groups.size() > limits::rights_groups.value) {
      return wrong(limits::past(limits::rights_groups));
    }
    for (const std::string& group : value.groups) {
      SYNOD_TRY(check_group(group));
    }
    if (!book.names.contains(name) && book.names.size() >= limits::rights_names.value) {
      return wrong(limits::past(limits::rights_names));
    }
    const auto before = book.names.find(name);
    access::Name made = before == book.names.end() ? access::Name() : before->second;
    made.groups = value.groups;
    if (!value.subject.empty()) {
      if (!book.provider) {
        return wrong("there is no identity provider to link " + name +
                     " to: synod acl provider FILE");
      }
      const std::string subject = book.provider->issuer + " " + value.subject;
      const std::string linked = linked_name(book, {subject, name, std::nullopt});
      if (linked.empty()) {
        link(&made, subject, asker.now_ms);
      } else if (linked != name) {
        return Error{
            ErrorCode::busy,
            "this account at the identity provider is already linked to the name " + linked};
      }
    }
    if (!value.password.empty()) {
      SYNOD_TRY(check_new_password(asker, book, name, made, ""));
      made.password = value.password;
    }
    Writes writes{{"names/" + name, access::record_of(made)}};
    return before == book.names.end() ? writes : with_descendants(book, std::move(writes));
  };
}

// Release 0.4.0 gave an account one more name each time that the provider renamed it.
std::string linked_name(const Book& book, const access::Person& person) {
  const auto is_theirs = [&person](const auto& name) {
    return name.second.subject == person.subject;
  };
  auto it = book.names.find(person.name);
  if (it == book.names.end() || !is_theirs(*it)) {
    it = std::find_if(book.names.begin(), book.names.end(), is_theirs);
  }
  return it == book.names.end() ? "" : it->first;
}

Plan to_person(access::Person person, std::int64_t now_ms) {
  return [=](const Book& book) -> Result<Writes> {
    constexpr std::int64_t day_ms = 24LL * 3600 * 1000;
    std::string name = linked_name(book, person);
    const auto it = book.names.find(name);
    access::Name made = it == book.names.end() ? access::Name() : it->second;
    if (it == book.names.end()) {
      SYNOD_TRY_ASSIGN(name, name_at_first_login(book, person));
      link(&made, person.subject, now_ms);
    }
    made.seen_ms = std::max(made.seen_ms, now_ms - now_ms % day_ms);
    // Providers leave out an empty claim. Groups that no grant can name are dropped.
    made.groups = person.groups.value_or(std::vector<std::string>());
    std::erase_if(made.groups, [](const std::string& group) { return !check_group(group); });
    if (made.groups.size() > limits::rights_groups.value) {
      return wrong(limits::past(limits::rights_groups) + ": the first one over the limit is " +
                   made.groups[limits::rights_groups.value]);
    }
    return it != book.names.end() && it->second == made
               ? Writes()
               : Writes{{"names/" + name, access::record_of(made)}};
  };
}

Plan to_provider(std::optional<access::Provider> provider, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, "/")) {
      return *error;
    }
    return Writes{
        {"provider", provider ? std::optional(json::to_string(to_json(*provider))) : std::nullopt}};
  };
}

Status check_password(const std::string& password) {
  constexpr std::size_t least = 8;
  if (password.size() < least) {
    return wrong("a password must have at least 8 characters");
  }
  if (password.size() > limits::password_size.value) {
    return wrong(limits::past(limits::password_size));
  }
  return access::looks_like_token(password) ? Status(wrong("a password must not begin with synod_"))
                                            : Status();
}

bool needs_old_password(const Book& book, const Who& who) {
  const auto it = book.names.find(who.name);
  return book.state == access::State::on && !who.owns_all && !has_shown_password(who) &&
         it != book.names.end() && !it->second.password.empty() && it->second.subject.empty();
}

Plan to_password(std::string name, std::string record, Asker asker, std::string verified) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing_for(asker, book, name)) {
      return *error;
    }
    const auto it = book.names.find(name);
    if (it == book.names.end()) {
      return Error{ErrorCode::not_found, "There is no user named " + name};
    }
    SYNOD_TRY(check_new_password(asker, book, name, it->second, verified));
    access::Name made = it->second;
    made.password = record;
    return with_descendants(book, {{"names/" + name, access::record_of(made)}});
  };
}

Plan to_rehash(std::string name, std::string outdated, std::string current) {
  return [=](const Book& book) -> Result<Writes> {
    const auto it = book.names.find(name);
    if (it == book.names.end() || it->second.password != outdated) {
      return Writes();
    }
    access::Name made = it->second;
    made.password = current;
    return Writes{{"names/" + name, access::record_of(made)}};
  };
}

Plan to_log_out(access::Authentication session, std::int64_t now_ms) {
  return [=](const Book& book) -> Result<Writes> {
    const auto it = book.names.find(session.account);
    if (session.sessions.empty() || it == book.names.end() ||
        it->second.logouts.contains(session.sessions.back()) ||
        session.generation < it->second.generation) {
      return Writes();
    }
    access::Name made = it->second;
    std::erase_if(made.logouts,
                  [now_ms](const auto& logout) { return logout.second + clock_skew_ms < now_ms; });
    made.logouts[session.sessions.back()] = session.until_ms;
    if (made.logouts.size() > logouts_max) {  // all sessions of the name end instead
      made.logouts.clear();
      ++made.generation;
    }
    return with_descendants(book, {{"names/" + session.account, access::record_of(made)}});
  };
}

Plan to_forget(std::string name, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, "/")) {
      return *error;
    }
    if (!book.names.contains(name)) {
      return Error{ErrorCode::not_found, "There is no user named " + name};
    }
    if (book.state == access::State::on && !has_owner_without(book, name)) {
      return last_owner(name);
    }
    Writes writes{{"names/" + name, std::nullopt}};
    for (const auto& [hash, token] : book.tokens) {
      if (token.name == name) {
        writes["tokens/" + hash] = std::nullopt;
      }
    }
    for (const auto& [place, grants] : book.places) {
      std::vector<Grant> left = grants;
      if (std::erase_if(left, [&](const Grant& grant) { return grant.who == name; }) > 0) {
        writes[place_node(place)] =
            left.empty() ? std::nullopt : std::optional(access::record_of(left));
      }
    }
    return with_descendants(book, std::move(writes));
  };
}

Plan to_add_token(std::string hash, access::Token token, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    Writes writes;
    if (const auto error = missing_for(asker, book, token.name)) {
      SYNOD_TRY_ASSIGN(writes, service_account_writes(asker, book, token, *error));
    }
    SYNOD_TRY_ASSIGN(const access::Token made, created_by(asker, book, token));
    SYNOD_TRY(check_name(token.name, "name"));
    const auto of_name = std::count_if(book.tokens.begin(), book.tokens.end(), [&](const auto& at) {
      return at.second.name == token.name && at.second.until_ms > asker.now_ms;
    });
    if (static_cast<std::uint64_t>(of_name) >= limits::rights_tokens.value) {
      return wrong(limits::past(limits::rights_tokens));
    }
    writes["tokens/" + hash] = access::record_of(made);
    // Those that have ended a month ago tell nobody anything.
    constexpr std::int64_t month_ms = 30LL * 24 * 3600 * 1000;
    for (const auto& [other, old] : book.tokens) {
      if (old.until_ms + month_ms < asker.now_ms) {
        writes["tokens/" + other] = std::nullopt;
      }
    }
    if (!book.names.contains(token.name)) {
      writes["names/" + token.name] = access::record_of(access::Name());
    }
    return writes;
  };
}

bool is_team_token(const Asker& asker, const Book& book, const access::Token& token) {
  return token.only && !missing(asker, book, Right::own, token.only->place) &&
         is_service_account_of(asker, book, token.name);
}

Plan to_rotate_key(Bytes random, std::int64_t grace_ms, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    if (const auto error = missing(asker, book, Right::own, "/")) {
      return *error;
    }
    if (book.key.starts_with(random)) {
      return Writes();  // stored already, by a write whose answer was lost
    }
    return Writes{{"key", access::rotated_key(book.key, random,
                                              grace_ms == 0 ? 0 : asker.now_ms + grace_ms)}};
  };
}

Plan to_revoke_certificates(std::string name, std::int64_t second) {
  return [=](const Book& book) -> Result<Writes> {
    auto revoked = book.revoked_certificates;
    revoked[name] = std::max(revoked[name], second);
    return with_descendants(
        book, {{access::revoked_certificates_node, access::record_of_revoked(revoked)}});
  };
}

Plan to_confirm_credentials() {
  return [](const Book& book) -> Result<Writes> {
    auto revoked = book.revoked_certificates;
    if (revoked.erase(access::restored_credentials) == 0) {
      return Writes();
    }
    return Writes{{access::revoked_certificates_node, access::record_of_revoked(revoked)}};
  };
}

Plan to_end_token(std::string id, Asker asker) {
  return [=](const Book& book) -> Result<Writes> {
    const auto it = book.tokens.lower_bound(id);
    const auto next = it == book.tokens.end() ? it : std::next(it);
    const Error unknown{ErrorCode::not_found, "There is no token " + id};
    if (id.size() < 4 || it == book.tokens.end() || !it->first.starts_with(id)) {
      return unknown;
    }
    if (missing_for(asker, book, it->second.name) && !is_team_token(asker, book, it->second)) {
      return unknown;
    }
    if (next != book.tokens.end() && next->first.starts_with(id)) {
      return wrong("Several tokens begin with " + id);
    }
    return with_descendants(book, {{"tokens/" + it->first, std::nullopt}});
  };
}

}  // namespace synod::rights
