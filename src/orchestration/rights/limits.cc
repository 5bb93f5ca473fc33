#include "orchestration/rights/limits.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "network/names/core/allow_rules.h"
#include "orchestration/rights/api.h"
#include "orchestration/rights/idempotency.h"
#include "orchestration/rights/unconfirmed_root.h"
#include "platform/access/network_limits.h"
#include "platform/access/owned_paths.h"
#include "platform/base/input_limits.h"

namespace synod::rights {
namespace {

using access::Limits;
using access::LimitsBook;

constexpr char own_user[] = "own";  // a new number

Error impossible(std::string why) { return {ErrorCode::invalid_argument, std::move(why)}; }

Error unreadable_limits() {
  return {ErrorCode::busy, "the limits record cannot be read: a newer release wrote it"};
}

Result<std::string> next_user(LimitsBook* book, const UserRange& range) {
  const std::uint32_t next = std::max(book->next_user, range.first);
  if (next > range.last) {
    return Error{
        ErrorCode::busy,
        "no UID is left for the tasks of another namespace: give the masters a larger --task_uids"};
  }
  book->next_user = next + 1;
  return std::to_string(next);
}

// A namespace without a user has run nothing, so it has no apps or data that user namespaces
// could surprise.
Status give_user(Limits* limits, bool is_new, LimitsBook* book, const UserRange& range) {
  SYNOD_TRY_ASSIGN(limits->run_as, next_user(book, range));
  if (is_new && !limits->userns) {
    limits->userns = true;
  }
  return {};
}

Writes written(const LimitsBook& before, const LimitsBook& after) {
  Writes writes;
  if (before != after) {
    writes[access::limits_node] = access::record_of(access::with_network_part(after, {}));
  }
  if (const LimitsBook network = access::network_part(after);
      network != access::network_part(before)) {
    writes[access::network_limits_node] = access::record_of(network);
  }
  return writes;
}

bool is_user_name(const std::string& name) {
  return !name.empty() && name.size() <= limits::rights_name.value &&
         std::all_of(name.begin(), name.end(),
                     [](char c) {
                       return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                              (c >= '0' && c <= '9') || c == '_' || c == '-' || c == '.';
                     }) &&
         name.find_first_not_of("0123456789") != std::string::npos;
}

Status check_network_rules(const Limits& limits) {
  for (const std::string& text : limits.allow_from.value_or({})) {
    SYNOD_TRY(names::core::parse_allow_rule(text));
  }
  for (const std::string& text : limits.reaches.value_or({})) {
    SYNOD_TRY_ASSIGN(const auto rule, names::core::parse_allow_rule(text));
    const bool is_link_local =
        names::core::covers_address(names::core::link_local_range, rule.from);
    if (!rule.is_of_namespaces() && !is_link_local) {
      return impossible("tasks reach " + text +
                        " anyway: reaches lists namespaces and link-local addresses");
    }
    if (rule.ports.first != 0 && (is_link_local || rule.from == "/")) {
      return impossible("reaches takes a port only after a namespace; got " + text);
    }
  }
  return {};
}

Status check_lists(const Limits& limits) {
  std::size_t count = 0;
  for (const auto* list : {&limits.capabilities, &limits.host_paths, &limits.ports, &limits.roles,
                           &limits.allow_from, &limits.reaches}) {
    count += *list ? (*list)->size() : 0;
  }
  if (count > limits::rights_paths.value) {
    return impossible(limits::past(limits::rights_paths));
  }
  for (const std::string& path : limits.host_paths.value_or(std::vector<std::string>())) {
    if (!path.starts_with('/') || path.contains("/../")) {
      return impossible("a host path must begin with a slash, and may end with :ro; got " + path);
    }
  }
  for (const std::string& name : limits.capabilities.value_or(std::vector<std::string>())) {
    if (name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") != std::string::npos) {
      return impossible("capabilities are written as NET_ADMIN, not " + name);
    }
  }
  for (const std::string& span : limits.ports.value_or(std::vector<std::string>())) {
    if (!access::is_port_range(span)) {
      return impossible("ports are written as 8080 or 9000-9100, not " + span);
    }
  }
  return check_network_rules(limits);
}

// A place never has more than its folder: what would count for nothing is refused.
Status check_within(const LimitsBook& book, const std::string& place, const Limits& limits) {
  const auto walls = access::walls_of(book, place);
  const char* more = limits.root.value_or(false) && !walls->root               ? "root"
                     : limits.privileged.value_or(false) && !walls->privileged ? "privileged"
                     : limits.userns.value_or(false) && !walls->userns && !walls->root ? "userns"
                     : limits.capabilities && *limits.capabilities != walls->capabilities
                         ? "capabilities"
                     : limits.host_paths && *limits.host_paths != walls->host_paths ? "host_paths"
                     : limits.ports && *limits.ports != walls->ports                ? "ports"
                     : limits.roles && *limits.roles != walls->roles                ? "roles"
                                                                                    : nullptr;
  return more == nullptr
             ? Status()
             : impossible("the enclosing namespace does not allow this: " + std::string(more) +
                          " must be set at " + access::top_of(place) + " first");
}

// Each start would take the files from the other namespace's running containers.
Status check_sole_owner(const LimitsBook& book, const std::string& place, const Limits& limits) {
  const auto owned_by = [](const Limits& one) {
    return access::owned_paths(one.host_paths.value_or(std::vector<std::string>()));
  };
  // What lies below a namespace is within its paths.
  for (const std::string& own :
       place == access::top_of(place) ? owned_by(limits) : std::vector<std::string>()) {
    for (const auto& [other, theirs] : book.places) {
      const auto overlaps = [&own](const std::string& path) {
        return access::covers({own}, path, false) || access::covers({path}, own, false);
      };
      if (other != place && other == access::top_of(other) &&
          std::ranges::any_of(owned_by(theirs), overlaps)) {
        return impossible(own + " overlaps a host path that " + other +
                          " owns; remove that entry first");
      }
    }
  }
  return {};
}

// Takes over what the wish names, and nothing else.
Status change_limits(Limits* limits, const json::Value& wish) {
  SYNOD_TRY_ASSIGN(Limits told, access::limits_from(wish));
  for (const auto& [name, value] : wish.members()) {
    if (name == "run_as") {
      limits->run_as = told.run_as;
    } else if (name == "root") {
      limits->root = told.root;
    } else if (name == "userns") {
      limits->userns = told.userns;
    } else if (name == "privileged") {
      limits->privileged = told.privileged;
    } else if (name == "capabilities") {
      limits->capabilities = std::move(told.capabilities);
    } else if (name == "host_paths") {
      limits->host_paths = std::move(told.host_paths);
    } else if (name == "ports") {
      limits->ports = std::move(told.ports);
    } else if (name == "roles") {
      limits->roles = std::move(told.roles);
    } else if (name == "allow_from") {
      limits->allow_from = std::move(told.allow_from);
    } else if (name == "reaches") {
      limits->reaches = std::move(told.reaches);
    } else if (name == "secrets_mib") {
      limits->secrets_mib = told.secrets_mib;
    } else if (name != "place") {
      return impossible("\"" + name +
                        "\" is not a limit: valid ones are run_as, root, privileged, capabilities, "
                        "host_paths, ports, roles, userns, allow_from, reaches and secrets_mib");
    }
  }
  return check_lists(*limits);
}

// All limits are one record, in which a new namespace also gets its Unix user.
Status check_share_of_limits(const access::Book& book, const std::string& place,
                             const Asker& asker) {
  constexpr std::ptrdiff_t paths_max = limits::rights_limits.value / 10;
  const std::string top = access::top_of(place);
  const auto is_below = [&top](const auto& one) { return access::top_of(one.first) == top; };
  if (asker.is_open || book.limits.places.contains(place) ||
      !book.judge(asker.who, access::Right::own, "/", asker.now_ms) ||
      std::ranges::count_if(book.limits.places, is_below) < paths_max) {
    return {};
  }
  return impossible(top + " has limits on " + std::to_string(paths_max) +
                    " paths; only an owner of / can add more");
}

}  // namespace

Result<UserRange> user_range_from(const std::string& text) {
  UserRange range;
  const char* end = text.data() + text.size();
  const auto first = std::from_chars(text.data(), end, range.first);
  const bool has_dash = first.ec == std::errc() && first.ptr != end && *first.ptr == '-';
  const auto last = has_dash ? std::from_chars(first.ptr + 1, end, range.last) : first;
  constexpr std::uint32_t least = 1000;  // below are the machine's own
  if (!has_dash || last.ec != std::errc() || last.ptr != end || range.first < least ||
      range.last < range.first) {
    return impossible(
        "a UID range is written as 70000-79999 and must start at 1000 or above; got \"" + text +
        "\"");
  }
  return range;
}

Plan to_users(std::set<std::string> folders, std::map<std::string, std::string> before,
              UserRange range) {
  return [=](const access::Book& book) -> Result<Writes> {
    if (book.limits.is_unreadable) {
      return unreadable_limits();
    }
    LimitsBook changed = book.limits;
    for (const auto& [folder, user] : before) {
      if (Limits& limits = changed.places[folder]; !changed.has_former && limits.run_as.empty()) {
        limits.run_as = user;
        limits.userns = limits.userns.value_or(true);
      }
    }
    changed.has_former = true;
    for (const std::string& folder : folders) {
      Limits& limits = changed.places[folder];
      if (limits.run_as.empty()) {
        SYNOD_TRY(give_user(&limits, true, &changed, range));
      }
    }
    if (changed.places.size() > limits::rights_limits.value) {
      return impossible(limits::past(limits::rights_limits));
    }
    return written(book.limits, changed);
  };
}

Plan to_limits(std::string place, json::Value wish, UserRange range, Asker asker) {
  return [=](const access::Book& book) -> Result<Writes> {
    const bool sets_secrets = wish.find("secrets_mib") != nullptr;
    if (sets_secrets && place != access::top_of(place)) {
      return impossible("secrets_mib applies to a whole namespace, or to / as their default");
    }
    if (place == "/" && (!sets_secrets || wish.members().size() != 2)) {
      return impossible(
          "workloads outside any namespace belong to the owners of / and have no limits");
    }
    SYNOD_TRY(check_place(place));
    const std::string above = place.substr(0, std::max<std::size_t>(place.rfind('/'), 1));
    if (const auto no = asker.is_open
                            ? std::nullopt
                            : book.judge(asker.who, access::Right::own, above, asker.now_ms)) {
      return Error{ErrorCode::permission_denied,
                   no->text + ". Limits are set by owners of " + above};
    }
    if (book.limits.is_unreadable) {
      return unreadable_limits();
    }
    LimitsBook changed = book.limits;
    Limits& limits = changed.places[place];
    const bool is_new = limits.run_as.empty();
    SYNOD_TRY(change_limits(&limits, wish));
    if (has_unconfirmed_root(limits) &&
        (wish.find("root") != nullptr || wish.find("run_as") != nullptr)) {
      limits.userns = false;  // the administrator has chosen it
    }
    SYNOD_TRY(check_sole_owner(changed, place, limits));
    SYNOD_TRY(check_share_of_limits(book, place, asker));
    const std::string top = access::top_of(place);
    if (!limits.run_as.empty() && place != top) {
      return impossible("all tasks of " + top + " run as one user: set run_as there");
    }
    if ((limits.allow_from || limits.reaches) && place != top) {
      return impossible("the network tells only namespaces apart: set allow_from and reaches at " +
                        top);
    }
    const bool is_named = wish.find("run_as") != nullptr && limits.run_as != own_user;
    if (is_named && !is_user_name(limits.run_as)) {
      return impossible(
          "run_as must be a user that exists on the nodes, or \"own\" for a dedicated UID; got \"" +
          limits.run_as + "\"");
    }
    if (limits.run_as == own_user ||
        (place == top && place != "/" && limits.run_as.empty() && changed.has_former)) {
      SYNOD_TRY(give_user(&limits, is_new, &changed, range));
    }
    SYNOD_TRY(place == "/" ? Status() : check_within(changed, place, limits));
    if (limits == Limits()) {
      changed.places.erase(place);
    }
    if (changed.places.size() > limits::rights_limits.value) {
      return impossible(limits::past(limits::rights_limits));
    }
    return written(book.limits, changed);
  };
}

void Api::set_limits(const http::Request& request, http::Responder responder) {
  const auto body = json::parse(request.body);
  if (!body || !(*body)["place"].is_string()) {
    responder.respond(http::error_response(
        400,
        "expected {\"place\":\"/shop\"} with run_as, root, privileged, capabilities, "
        "host_paths, ports or roles"));
    return;
  }
  // With ?add=ports,roles these lists keep their entries, also those added since the caller's read.
  const std::string adds = request.query.contains("add") ? request.query.at("add") : "";
  const auto plan = [adds, sent = *body, range = users_,
                     asker = asker_of(request)](const access::Book& book) {
    const std::string place = access::place_of_app(sent["place"].as_string());
    const Limits now = book.limits.places.contains(place) ? book.limits.places.at(place) : Limits();
    json::Value wish = sent;
    for (const auto& [name, stored] : {std::pair("capabilities", now.capabilities),
                                       {"host_paths", now.host_paths},
                                       {"ports", now.ports},
                                       {"roles", now.roles},
                                       {"allow_from", now.allow_from},
                                       {"reaches", now.reaches}}) {
      if (stored && sent[name].is_array() && adds.contains(name)) {
        json::Value list = sent[name];
        for (const std::string& item : *stored) {
          if (!std::ranges::contains(list.items(), json::Value(item))) {
            list.push(item);
          }
        }
        wish.set(name, std::move(list));
      }
    }
    return to_limits(place, wish, range, asker)(book);
  };
  obey({id_of_request(request)}, plan, std::move(responder), "{}");
}

}  // namespace synod::rights
