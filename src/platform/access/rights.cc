#include "platform/access/rights.h"

#include <algorithm>
#include <array>

namespace synod::access {
namespace {

constexpr std::array rights_of_places{Right::see, Right::read, Right::change, Right::enter,
                                      Right::own};

bool is_over(const Grant& grant, std::int64_t now_ms) {
  return grant.until_ms != 0 && grant.until_ms <= now_ms;
}

// Calls `take` with each place that holds this one, "/" last.
template <typename Take>
void upwards(std::string_view place, const Take& take) {
  while (place.size() > 1) {
    take(place);
    place = place.substr(0, std::max<std::size_t>(place.rfind('/'), 1));
  }
  take(std::string_view("/"));
}

// What a token that may less leaves of a right; nullopt: nothing.
std::optional<Right> narrowed(const Who& who, std::optional<Right> right, std::string_view place,
                              std::int64_t now_ms) {
  if (!right || !who.only) {
    return right;
  }
  return is_within(place, who.only->place) && !is_over(*who.only, now_ms)
             ? std::optional(std::min(*right, who.only->right))
             : std::nullopt;
}

// "/shop" of a task of "/shop/web", which it may see without a grant; "" for who is none.
std::string_view top_folder(std::string_view task_of) {
  return task_of.size() < 2 ? "" : task_of.substr(0, task_of.find('/', 1));
}

std::string in_words(const std::vector<std::string>& who) {
  std::string out;
  for (std::size_t i = 0; i < who.size(); ++i) {
    out += (i == 0 ? "" : i + 1 == who.size() ? " and " : ", ") + who[i];
  }
  return out;
}

// "/a/b" of what lies between `separator`s, without "", "." and "..".
std::string place_between(std::string_view id, char separator) {
  std::vector<std::string_view> parts;
  while (!id.empty()) {
    const std::size_t end = std::min(id.find(separator), id.size());
    const std::string_view part = id.substr(0, end);
    if (part == ".." && !parts.empty()) {
      parts.pop_back();
    } else if (!part.empty() && part != "." && part != "..") {
      parts.push_back(part);
    }
    id.remove_prefix(std::min(end + 1, id.size()));
  }
  std::string place;
  for (const std::string_view part : parts) {
    place.append("/").append(part);
  }
  return place.empty() ? "/" : place;
}

}  // namespace

std::string to_string(const Grant& grant) {
  return grant.who + " " + std::string(to_string(grant.right)) + " " + grant.place;
}

std::optional<Right> right_of(std::string_view word) {
  const auto it = std::find_if(rights_of_places.begin(), rights_of_places.end(),
                               [word](Right right) { return to_string(right) == word; });
  return it == rights_of_places.end() ? std::nullopt : std::optional(*it);
}

std::string to_string(const Who& who) {
  return !who.name.empty()               ? who.name
         : !who.task_of.empty()          ? "a task of " + who.task_of
         : who.owns_all                  ? "a server of this cluster"
         : who.unix_user == unknown_user ? "an unknown user of this machine"
         : !who.unix_user.empty()        ? "the Unix user " + who.unix_user
                                         : "anonymous";
}

const char* to_string(State state) {
  switch (state) {
    case State::open: return "open";
    case State::rehearse: return "rehearse";
    case State::on: return "on";
  }
  return "";
}

bool fits(const std::string& whom, const Who& who) {
  if (whom.starts_with('@')) {
    const std::string_view group = std::string_view(whom).substr(1);
    return std::ranges::contains(who.groups, group);
  }
  if (whom == "anyone") {
    return true;
  }
  if (whom == "known") {
    return !who.name.empty() || !who.task_of.empty();
  }
  if (whom.starts_with('/')) {
    return !who.task_of.empty() && is_within(who.task_of, whom);
  }
  return !who.name.empty() && whom == who.name;
}

bool is_within(std::string_view place, std::string_view folder) {
  return folder == "/" || place == folder ||
         (place.size() > folder.size() && place.starts_with(folder) && place[folder.size()] == '/');
}

std::string place_of_app(std::string_view id) { return place_between(id, '/'); }
std::string place_of_job(std::string_view id) { return place_between(id, '.'); }
std::string place_of_role(std::string_view role) {
  return role == "*" ? "/" : place_between(role, '/');
}

std::optional<Who> outsider(const std::string& local, const std::optional<ports::UnixUser>& user) {
  if (!user || user->is_owner || local == for_everyone ||
      (local != for_owner && std::ranges::contains(user->groups, local))) {
    return std::nullopt;
  }
  Who who;
  who.unix_user = user->name.empty() ? unknown_user : user->name;
  return who;
}

std::string why_only_see(const Who& outsider) {
  return "On this cluster " + to_string(outsider) +
         " has view-only access. Root and the user who started this cluster have full access, and "
         "can extend it to all local users: synod acl open --local=everyone" +
         (outsider.unix_user == unknown_user
              ? ". If every user is unknown, the kernel lacks a module: modprobe tcp_diag"
              : "");
}

// Programs of other users of the machine see what runs, and no more.
bool Book::judges(const Who& who) const {
  return state == State::on || (!who.unix_user.empty() && local != for_everyone);
}

std::optional<Grant> Book::deciding(const Who& who, std::string_view place,
                                    std::int64_t now_ms) const {
  const Grant* found = nullptr;
  upwards(place, [&](std::string_view at) {
    const auto grants = places.find(std::string(at));
    if (grants == places.end()) {
      return;
    }
    for (const Grant& grant : grants->second) {
      if (!is_over(grant, now_ms) && fits(grant.who, who) &&
          (found == nullptr || found->right < grant.right)) {
        found = &grant;
      }
    }
  });
  return found == nullptr ? std::nullopt : std::optional(*found);
}

std::optional<Right> Book::greatest(const Who& who, std::string_view place,
                                    std::int64_t now_ms) const {
  if (state != State::on && !who.unix_user.empty()) {
    return Right::see;
  }
  const auto grant = deciding(who, place, now_ms);
  const std::string_view top = top_folder(who.task_of);
  const auto right = who.owns_all                            ? std::optional(Right::own)
                     : grant                                 ? std::optional(grant->right)
                     : !top.empty() && is_within(place, top) ? std::optional(Right::see)
                                                             : std::nullopt;
  return narrowed(who, right, place, now_ms);
}

std::optional<Right> Book::greatest_anywhere(const Who& who, std::int64_t now_ms) const {
  std::optional<Right> found = greatest(who, "/", now_ms);
  const auto take = [&](const std::string& place) {
    const auto right = greatest(who, place, now_ms);
    if (right && (!found || *found < *right)) {
      found = right;
    }
  };
  for (const auto& [place, grants] : places) {
    take(place);
  }
  if (who.only) {
    take(who.only->place);  // below a grant, where nobody else has one
  }
  if (!top_folder(who.task_of).empty()) {
    take(who.task_of);
  }
  return found;
}

bool Book::sees_within(const Who& who, std::string_view place, std::int64_t now_ms) const {
  if (greatest(who, place, now_ms)) {
    return true;
  }
  if (who.only && is_within(who.only->place, place) && greatest(who, who.only->place, now_ms)) {
    return true;
  }
  if (const std::string_view top = top_folder(who.task_of); !top.empty() && place == "/") {
    return true;
  }
  const std::string below = place == "/" ? "/" : std::string(place) + "/";
  for (auto it = places.lower_bound(below); it != places.end() && it->first.starts_with(below);
       ++it) {
    if (greatest(who, it->first, now_ms)) {
      return true;
    }
  }
  return false;
}

std::vector<std::string> Book::who_may(Right right, std::string_view place,
                                       std::int64_t now_ms) const {
  std::vector<std::string> found;
  upwards(place, [&](std::string_view at) {
    const auto grants = places.find(std::string(at));
    if (grants == places.end()) {
      return;
    }
    for (const Grant& grant : grants->second) {
      if (grant.right >= right && !is_over(grant, now_ms) &&
          !std::ranges::contains(found, grant.who)) {
        found.push_back(grant.who);
      }
    }
  });
  return found;
}

std::optional<Refusal> Book::judge(const Who& who, Right right, std::string_view place,
                                   std::int64_t now_ms) const {
  const auto has = greatest(who, place, now_ms);
  if (has && *has >= right) {
    return std::nullopt;
  }
  const std::string what(to_string(right));
  const std::string where(place);
  if (state != State::on && !who.unix_user.empty()) {
    return Refusal{false, why_only_see(who)};
  }
  if (!has) {
    return Refusal{true, to_string(who) + " may not " + what + " " + where};
  }
  Refusal refusal{false, to_string(who) + " may " + std::string(to_string(*has)) + " " + where +
                             ", not " + what + " it"};
  if (who.only) {
    refusal.text += ": this token is for \"" + std::string(to_string(who.only->right)) + " " +
                    who.only->place + "\" only";
  } else if (const auto owners = who_may(Right::own, place, now_ms); !owners.empty()) {
    refusal.text += "; " + in_words(owners) + " can grant that";
  }
  return refusal;
}

}  // namespace synod::access
