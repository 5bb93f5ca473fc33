#include "cli/projects/limits_advice.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <cctype>

#include "orchestration/compose/scalars.h"
#include "orchestration/containerizer/bundle.h"
#include "orchestration/containerizer/shell_word.h"
#include "platform/access/limits.h"
#include "platform/access/owned_paths.h"
#include "platform/base/text/data_paths.h"
#include "server/calls/rights_client.h"
#include "server/config/port_ranges.h"

namespace synod::cli {
namespace {

// Those of the group's namespace, since a path cannot have more. Limits that the caller may not
// read count as not set.
std::optional<access::Walls> namespace_limits(Session& session, const Target& target,
                                              const std::string& group) {
  const auto rights = ask_rights(session, target, "GET", "/synod/v1/rights");
  if (!rights || (*rights)["state"].as_string() != "on") {
    return std::nullopt;
  }
  access::LimitsBook book;
  for (const json::Value& limits : (*rights)["limits"].items()) {
    book.places[std::string(limits["place"].as_string())] =
        access::limits_from(limits).value_or({});
  }
  return access::walls_of(book, access::top_of(group));
}

struct MissingLimits {
  std::vector<std::string> switches = {};  // to be set to yes
  std::vector<std::pair<std::string, std::vector<std::string>>> lists = {};
  bool gives_root = false;
  bool hands_over = false;
  bool writes_elsewhere = false;  // outside the project, where only an administrator can judge
  bool needs_review = false;      // so --set-limits does not set them

  void add(const char* name, std::vector<std::string> values) {
    if (!values.empty()) {
      lists.emplace_back(name, std::move(values));
    }
  }

  // Each begins with a space.
  std::string words() const {
    const auto is_plain = [](unsigned char c) {
      return std::isalnum(c) != 0 || std::string_view("/._-:,@+").contains(static_cast<char>(c));
    };
    std::string text;
    for (const std::string& name : switches) {
      text += fmt::format(" {}=yes", name);
    }
    for (const auto& [name, values] : lists) {
      const std::string list = fmt::format("{}", fmt::join(values, ","));
      text += fmt::format(" {}+={}", name,
                          std::ranges::all_of(list, is_plain) ? list : containerizer::quoted(list));
    }
    return text;
  }
};

std::string command_to_allow(const access::Walls& limits, const MissingLimits& missing) {
  return fmt::format(
      "{}{}: synod acl limit {}{}",
      missing.gives_root ? ", which makes " + limits.place + " as trusted as root on every agent"
                         : "",
      missing.hands_over ? " (:own changes the owners of all files in that directory)" : "",
      limits.place, missing.words());
}

std::vector<std::string> missing_ports(const access::Walls& limits,
                                       const std::set<std::string>& needed) {
  std::vector<std::uint32_t> missing;
  for (const std::string& port : needed) {
    const auto number = static_cast<std::uint32_t>(compose::read_integer(port).value_or(0));
    if (!access::may_publish(limits, number)) {
      missing.push_back(number);
    }
  }
  std::ranges::sort(missing);
  std::vector<std::string> ranges;
  for (const PortRun& run : port_runs(missing, [](auto a, auto b) { return a + 1 == b; })) {
    ranges.push_back(run.from(missing[run.first]));
  }
  return ranges;
}

// Not one that was opened to the namespace by hand, nor a link, whose mode allows everything.
// A missing one gets the owner of its parent.
bool needs_new_owners(const access::Walls& limits, const std::string& directory) {
  if (limits.root || access::covers(access::owned_paths(limits.host_paths), directory, false)) {
    return false;
  }
  struct stat status {};
  const bool exists = ::lstat(directory.c_str(), &status) == 0;
  if (!exists && ::stat(compose::directory_of(directory).c_str(), &status) != 0) {
    return true;
  }
  return std::to_string(status.st_uid) != limits.user &&
         (!exists || (status.st_mode & S_IWOTH) == 0);
}

bool needs_root(const access::Walls& limits, const compose::Privileges& needed) {
  const auto is_other_user = [&limits](const std::string& user) {
    return user != limits.user && user != limits.user + ":" + limits.user;
  };
  return std::ranges::any_of(needed.users, is_other_user) ||
         std::ranges::any_of(needed.groups, [](const std::string& group) { return group != "0"; });
}

MissingLimits missing_limits(const access::Walls& limits, const compose::Privileges& needed) {
  MissingLimits missing;
  const bool names_users = !limits.root && needs_root(limits, needed);
  // Privileged containers have no user namespace.
  const bool gets_root = names_users && needed.is_privileged;
  if (gets_root) {
    missing.switches.emplace_back("root");
  }
  if (!limits.privileged && needed.is_privileged) {
    missing.switches.emplace_back("privileged");
  }
  missing.gives_root = !missing.switches.empty();
  if (names_users && !needed.is_privileged && !limits.userns) {
    missing.switches.emplace_back("userns");
  }
  std::vector<std::string> paths;
  for (const std::string& path : needed.host_paths) {
    if (!gets_root && needed.data_directories.contains(path) && needs_new_owners(limits, path)) {
      paths.push_back(path + std::string(access::owned_mark));
      missing.hands_over = true;
    } else if (!access::covers(limits.host_paths, access::path_in(path), path.ends_with(":ro")) &&
               !path.ends_with(access::owned_mark)) {  // a name must not pass for the mark
      paths.push_back(path);
      missing.writes_elsewhere |=
          !gets_root && !limits.root && !path.ends_with(":ro") && text::may_hold_data(path);
    }
  }
  missing.add("host_paths", std::move(paths));
  missing.add("ports", missing_ports(limits, needed.ports));
  std::vector<std::string> capabilities(needed.capabilities.begin(), needed.capabilities.end());
  std::erase_if(capabilities, [&](const std::string& name) {
    return limits.privileged || needed.is_privileged || containerizer::is_usual_capability(name) ||
           std::ranges::contains(limits.capabilities, name);
  });
  missing.needs_review = missing.gives_root || !capabilities.empty();
  missing.add("capabilities", std::move(capabilities));
  return missing;
}

}  // namespace

std::string limits_advice(Session& session, const Target& target, const std::string& group,
                          const compose::Privileges& needed) {
  const auto limits = namespace_limits(session, target, group);
  if (!limits) {
    return "";
  }
  const MissingLimits missing = missing_limits(*limits, needed);
  return missing.words().empty()
             ? ""
             : fmt::format("{}an administrator can {}allow all that the project asks for{}",
                           missing.writes_elsewhere
                               ? "containers cannot write to a host path of root, also if it is "
                                 "new. Append :own to each path that nothing else uses.\n "
                               : "",
                           missing.needs_review ? "" : "pass --set-limits, or ",
                           command_to_allow(*limits, missing));
}

Result<std::string> add_limits(Session& session, const Target& target, const std::string& group,
                               const compose::Privileges& needed) {
  const auto limits = namespace_limits(session, target, group);
  const MissingLimits missing = limits ? missing_limits(*limits, needed) : MissingLimits();
  if (!limits || missing.words().empty() || missing.needs_review) {
    return std::string();
  }
  json::Value body = json::Value::object({{"place", limits->place}});
  std::string route = "/synod/v1/rights/limits?add=";
  for (const std::string& name : missing.switches) {
    body.set(name, true);
  }
  for (const auto& [name, values] : missing.lists) {
    body.set(name, json::Value::Array(values.begin(), values.end()));
    route += name + ",";
  }
  SYNOD_TRY(ask_rights(session, target, "POST", route, body));
  return "changed the limits of " + limits->place + ":" + missing.words();
}

std::string owners_advice(Session& session, const Target& target, const std::string& group,
                          const compose::Privileges& needed) {
  const auto limits =
      needed.data_directories.empty() ? std::nullopt : namespace_limits(session, target, group);
  if (!limits) {
    return "";
  }
  compose::Privileges written;
  written.host_paths = written.data_directories = needed.data_directories;
  const MissingLimits missing = missing_limits(*limits, written);
  return missing.hands_over
             ? "containers cannot write to directories of other users. An administrator can hand "
               "them over at their next start" +
                   command_to_allow(*limits, missing)
             : "";
}

std::vector<std::string> words_of_limits(const std::string& group,
                                         const compose::Privileges& needed) {
  std::vector<std::string> words = {group, access::top_of(group)};
  for (const auto* some : {&needed.host_paths, &needed.ports, &needed.capabilities}) {
    for (const std::string& word : *some) {
      words.emplace_back(access::path_in(word));
    }
  }
  return words;
}

std::string root_advice(Session& session, const Target& target, const std::string& group) {
  const auto limits = namespace_limits(session, target, group);
  return !limits || limits->root || limits->userns
             ? ""
             : "in this namespace, images do not start as root. If the logs show that one must, "
               "an administrator can allow it" +
                   command_to_allow(*limits, {.switches = {"userns"}});
}

}  // namespace synod::cli
