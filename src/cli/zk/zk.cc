// `synod zk ls|get|set|create|rm|stat|watch|quota|share|config|copy|...`: a small ZooKeeper client.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <optional>

#include "cli/client/json_summary.h"
#include "cli/zk/ticket_network.h"
#include "cli/zk/zk_ask.h"
#include "cli/zk/zk_copy.h"
#include "cli/zk/zk_quota.h"
#include "cli/zk/zk_remove.h"
#include "cli/zk/zk_words.h"
#include "coordination/zkclient/client.h"
#include "coordination/zkclient/connect_string.h"
#include "coordination/zkclient/four_letter.h"
#include "platform/base/nearest.h"
#include "platform/json/value.h"
#include "server/calls/zk_connection.h"
#include "server/config/commands.h"
#include "server/config/content.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

using Json = json::Value;
using zkclient::Answer;

struct ZkFlags {
  TargetOptions target;
  Duration timeout = Duration::seconds(10);
  bool create_parents = false;
  bool ephemeral = false;
  bool sequential = false;
  bool recursive = false;
  bool tree = false;
  std::int64_t version = -1;
  std::string auth;  // scheme:text
  std::string to;    // copy
  // reconfig
  std::string add;
  std::string remove;
  std::string members;
  std::string from;
  QuotaFlags quota;
  std::vector<std::string> words;
};

// One connection, one verb.
class ZkCommand {
 public:
  ZkCommand(Session& session, const ZkFlags& flags, const Target& target,
            TicketNetwork* tickets = nullptr)
      : session_(session),
        flags_(flags),
        tickets_(tickets),
        connection_(session, target,
                    {flags.timeout, flags.auth, may_keep(flags, target), false, tickets}) {}

  int run(const std::string& verb);

 private:
  // Whether the session may serve the next command too: ephemeral nodes and watches are this one's.
  static bool may_keep(const ZkFlags& flags, const Target& target) {
    return target.file.has_value() && !flags.ephemeral && flags.auth.empty() &&
           flags.words.front() != "watch";
  }
  zkclient::Client& client() { return connection_.client(); }
  // Waits for the answer of a request.
  template <typename T>
  Result<T> await(const std::function<void(zkclient::Done<T>)>& request);
  int told(const Error& error) const;
  bool json() const { return flags_.target.output == "json"; }
  std::string path() const {
    return flags_.words.size() < 2 ? "/zookeeper/config" : flags_.words[1];
  }
  // The data of `set` and `create`; "-" reads standard input.
  Result<Bytes> data_from(std::size_t word) const;

  int list();
  int list_tree();
  int get();
  int set();
  int create();
  int remove();
  int stat();
  int watch();
  int config();
  int reconfig();
  int remove_all();
  int copy();
  int quota();
  void warn_unless_enforced();
  int share();
  Status renew_ticket() { return tickets_ == nullptr ? Status() : tickets_->renew_if_due(); }
  Result<void> make_parents(const std::string& path);

  Session& session_;
  const ZkFlags& flags_;
  TicketNetwork* const tickets_;  // nullptr: it needs none
  ZkConnection connection_;
};

template <typename T>
Result<T> ZkCommand::await(const std::function<void(zkclient::Done<T>)>& request) {
  return ask<T>(connection_, path(), flags_.timeout, request);
}

int ZkCommand::told(const Error& error) const { return fail("zk", error); }

Result<Bytes> ZkCommand::data_from(std::size_t word) const {
  if (word >= flags_.words.size()) {
    return Bytes();
  }
  return flags_.words[word] == "-" ? read_content("-", stored_value_limit)
                                   : Result<Bytes>(flags_.words[word]);
}

// As zkCli's `ls -R`: whole paths, the given one first. What may not be read does not end it.
int ZkCommand::list_tree() {
  int code = exit_success;
  Json paths = Json::array();
  for (std::vector<std::string> pending{path()}; !pending.empty();) {
    const std::string next = std::move(pending.back());
    pending.pop_back();
    auto children = ask<zkclient::Children>(connection_, next, flags_.timeout, [&](auto done) {
      client().get_children(next, nullptr, std::move(done));
    });
    if (children) {
      std::ranges::sort(children->names, std::greater());
      for (const std::string& name : children->names) {
        pending.push_back(fmt::format("{}/{}", next == "/" ? "" : next, name));
      }
    } else if (const ErrorCode why = children.error().code;
               next == path() || why == ErrorCode::timed_out || why == ErrorCode::unreachable) {
      return told(children.error());
    } else if (why == ErrorCode::not_found) {
      continue;  // deleted meanwhile
    } else {
      code = told(children.error());
    }
    if (json()) {
      paths.push(next);
    } else {
      stdio::println("{}", next);
    }
  }
  if (json()) {
    stdio::println("{}", json::to_string(paths));
  }
  return code;
}

int ZkCommand::list() {
  if (flags_.tree) {
    return list_tree();
  }
  auto children = await<zkclient::Children>(
      [&](auto done) { client().get_children(path(), nullptr, std::move(done)); });
  if (!children) {
    return told(children.error());
  }
  std::sort(children->names.begin(), children->names.end());
  Json names = Json::array();
  for (const std::string& name : children->names) {
    names.push(name);
    if (!json()) {
      stdio::println("{}", name);
    }
  }
  if (json()) {
    stdio::println("{}", json::to_string(names));
  }
  return exit_success;
}

int ZkCommand::get() {
  const auto data = await<zkclient::Data>(
      [&](auto done) { client().get_data(path(), nullptr, std::move(done)); });
  if (!data) {
    return told(data.error());
  }
  if (json()) {
    Json node = Json::object({{"path", path()}});
    add_data(node, data->data);
    stdio::println("{}", json::to_string(node.set("stat", to_json(data->stat))));
    return exit_success;
  }
  print_verbatim(stdout, data->data);
  const bool ended = !data->data.empty() && data->data.back() == '\n';
  if (!ended && ::isatty(STDOUT_FILENO) != 0) {  // anybody else wants the bytes
    std::fputc('\n', stdout);
  }
  return exit_success;
}

Result<void> ZkCommand::make_parents(const std::string& child) {
  const std::string parent = child.substr(0, child.rfind('/'));
  if (parent.empty()) {
    return {};
  }
  return await<void>([&](auto done) { client().create_path(parent, std::move(done)); });
}

int ZkCommand::set() {
  if (flags_.words.size() != 3) {
    return fail("zk", Error{ErrorCode::invalid_argument, "set needs a path and data"},
                "synod zk set [-c] /path data");
  }
  const auto typed = data_from(2);
  if (!typed) {
    return told(typed.error());
  }
  const Bytes& data = *typed;
  const auto version = static_cast<std::int32_t>(flags_.version);
  auto done_set = await<zkwire::Stat>(
      [&](auto done) { client().set_data(path(), data, version, std::move(done)); });
  if (!done_set && done_set.error().code == ErrorCode::not_found && flags_.create_parents) {
    if (const auto made = make_parents(path()); !made) {
      return told(made.error());
    }
    const auto created = await<zkclient::Created>([&](auto done) {
      client().create(path(), data, zkclient::CreateMode::persistent, std::move(done));
    });
    return created ? exit_success : told(created.error());
  }
  if (!done_set) {
    return fail(
        "zk", done_set.error(),
        done_set.error().code == ErrorCode::not_found ? "synod zk set -c " + path() + " ..." : "");
  }
  return exit_success;
}

int ZkCommand::create() {
  const auto data = data_from(2);
  if (!data) {
    return told(data.error());
  }
  zkclient::CreateMode mode = zkclient::CreateMode::persistent;
  if (flags_.ephemeral) {
    mode = flags_.sequential ? zkclient::CreateMode::ephemeral_sequential
                             : zkclient::CreateMode::ephemeral;
  } else if (flags_.sequential) {
    mode = zkclient::CreateMode::persistent_sequential;
  }
  if (flags_.create_parents) {
    if (const auto made = make_parents(path()); !made) {
      return told(made.error());
    }
  }
  const auto created = await<zkclient::Created>(
      [&](auto done) { client().create(path(), *data, mode, std::move(done)); });
  if (!created) {
    return told(created.error());
  }
  const std::string line =
      json() ? json::to_string(Json::object({{"path", created->path}})) : created->path;
  stdio::println("{}", line);
  std::fflush(stdout);
  if (flags_.ephemeral) {
    stdio::println(stderr,
                   "the node exists while this command runs: press Ctrl-C to exit and delete it");
    while (session_.wait(Duration::seconds(1))) {
      if (const Status renewed = renew_ticket(); !renewed) {
        return told(renewed.error());
      }
    }
  }
  return exit_success;
}

int ZkCommand::remove() {
  if (flags_.recursive) {
    return remove_all();
  }
  const auto removed = await<void>([&](auto done) {
    client().remove(path(), static_cast<std::int32_t>(flags_.version), std::move(done));
  });
  return removed ? exit_success : told(removed.error());
}

int ZkCommand::remove_all() {
  if (flags_.version != -1) {
    return told(Error{ErrorCode::invalid_argument,
                      "--version applies to a single node and cannot be combined with -r"});
  }
  const auto result = remove_tree(connection_, path(), flags_.timeout);
  if (!result) {
    return told(result.error());
  }
  return tell_removal(*result, path(), json());
}

int ZkCommand::copy() {
  Target there;
  const auto connect = zkclient::parse_connect_string(flags_.to);
  if (!connect || connect->servers.empty()) {
    return fail("zk",
                Error{ErrorCode::invalid_argument, "copy needs --to, the destination servers"},
                "synod zk copy " + path() + " --to zk://host:2181");
  }
  for (const ports::HostPort& server : connect->servers) {
    there.coordinators.push_back(ports::to_string(server));
  }
  there.zk = flags_.to;
  ZkConnection to(session_, there, {flags_.timeout, flags_.auth, false});
  if (const auto error = to.connect()) {
    return told(*error);
  }
  if (const std::string parent = path().substr(0, path().rfind('/')); !parent.empty()) {
    const auto made =
        await<void>([&](auto done) { to.client().create_path(parent, std::move(done)); });
    if (!made) {
      return told(made.error());
    }
  }
  const auto result = copy_tree(session_, connection_, to, path(), flags_.timeout);
  to.leave();
  return result ? tell_copy(*result, json()) : told(result.error());
}

int ZkCommand::quota() {
  const std::string of = flags_.words.size() < 2 ? "" : flags_.words[1];
  const int code = zk_quota(connection_, of, flags_.quota, flags_.timeout, json());
  const auto is_set = [](const std::string& limit) { return !limit.empty() && limit != "none"; };
  if (code == exit_success &&
      (is_set(flags_.quota.nodes_hard) || is_set(flags_.quota.bytes_hard))) {
    warn_unless_enforced();
  }
  return code;
}

void ZkCommand::warn_unless_enforced() {
  const auto server = ports::parse_host_port(client().server(), 0).value_or({});
  std::optional<std::string> answer;
  const zkclient::FourLetterWord word(
      session_.lane(), connection_.network(), server,
      {flags_.timeout, session_.tls_towards(server)}, "mntr",
      [&answer](Result<std::string> text) { answer = std::move(text).value_or(""); });
  connection_.turn_until([&answer] { return answer.has_value(); }, flags_.timeout);
  const std::string said = zkclient::lines_of_mntr(answer.value_or(""))["zk_synod_enforce_quota"];
  if (said != "1") {
    stdio::println(stderr,
                   "warning: hard limits {} enforced: they need enforceQuota=true in each zoo.cfg",
                   said.empty() ? "may not be" : "are not");
  }
}

// A task may read a private tree below a znode whose ACL names it.
int ZkCommand::share() {
  const std::string& verb = flags_.words.front();
  if (flags_.words.size() != 3 || !flags_.words[2].starts_with('/')) {
    return fail("zk", Error{ErrorCode::invalid_argument, verb + " needs a path and a namespace"},
                "synod zk " + verb + " /shop/services /pay");
  }
  auto known = await<std::pair<zkwire::AclList, zkwire::Stat>>(
      [&](auto done) { client().get_acl(path(), std::move(done)); });
  if (!known) {
    return told(known.error());
  }
  const zkwire::Id whom{"synod", flags_.words[2]};
  if (verb == "share") {
    known->first.push_back({zkwire::perm::read, whom});  // the server drops a duplicate
  } else {
    std::erase_if(known->first, [&whom](const zkwire::Acl& entry) { return entry.id == whom; });
  }
  const auto changed = await<zkwire::Stat>([&](auto done) {
    client().set_acl(path(), known->first, known->second.aversion, std::move(done));
  });
  return changed ? exit_success : told(changed.error());
}

int ZkCommand::stat() {
  const auto found = await<std::optional<zkwire::Stat>>(
      [&](auto done) { client().exists(path(), nullptr, std::move(done)); });
  if (!found) {
    return told(found.error());
  }
  if (!found->has_value()) {
    return told(Error{ErrorCode::not_found, "no node " + path()});
  }
  const Json stat = to_json(**found);
  if (json()) {
    stdio::println("{}", json::to_string(stat));
    return exit_success;
  }
  for (const auto& [name, value] : stat.members()) {
    const bool hex = name.ends_with("zxid") || name == "ephemeralOwner";
    stdio::println("{:<15} {}", name,
                   hex ? fmt::format("0x{:x}", value.as_int()).c_str()
                       : std::to_string(value.as_int()).c_str());
  }
  return exit_success;
}

// The text ends without a newline, as ZooKeeper's does.
int ZkCommand::config() {
  const auto synced = await<void>([&](auto done) { client().sync(path(), std::move(done)); });
  return synced ? get() : told(synced.error());
}

int ZkCommand::reconfig() {
  constexpr int base = 16;
  const std::int64_t from =
      flags_.from.empty() ? -1 : std::strtoll(flags_.from.c_str(), nullptr, base);
  const auto changed = await<zkclient::Data>([&](auto done) {
    client().reconfig(flags_.add, flags_.remove, flags_.members, from, std::move(done));
  });
  if (!changed) {
    return told(changed.error());
  }
  stdio::println("{}", changed->data);
  return exit_success;
}

// Prints every change of the node and its children until Ctrl-C.
int ZkCommand::watch() {
  bool armed = false;
  bool armed_children = false;
  const auto told_event = [&](const zkwire::WatcherEvent& event, bool* flag) {
    const std::string line =
        json()
            ? json::to_string(Json::object({{"path", event.path}, {"event", word_for(event.type)}}))
            : event.path + " " + word_for(event.type);
    stdio::println("{}", line);
    std::fflush(stdout);
    *flag = false;
  };
  stdio::println(stderr, "watching {}; press Ctrl-C to stop", path());
  do {
    if (!armed) {
      armed = true;
      client().exists(
          path(),
          [&](const zkwire::WatcherEvent& event) {
            told_event(event, &armed);
            // A node that was not there had no children to watch.
            armed_children = armed_children && event.type != zkwire::EventType::node_created;
          },
          [](const Answer<std::optional<zkwire::Stat>>&) {});
    }
    if (!armed_children) {
      armed_children = true;
      client().get_children(
          path(),
          [&](const zkwire::WatcherEvent& event) {
            armed_children = false;
            if (event.type == zkwire::EventType::node_children_changed) {
              told_event(event, &armed_children);
            }
          },
          [](const Answer<zkclient::Children>&) {});
    }
    if (const Status renewed = renew_ticket(); !renewed) {
      return told(renewed.error());
    }
    if (client().state() == zkclient::State::expired) {
      return told(Error{ErrorCode::unreachable, "the session expired"});
    }
  } while (session_.wait(Duration::millis(20)));
  return exit_success;
}

struct Verb {
  const char* name;
  int (ZkCommand::*run)();
};

int ZkCommand::run(const std::string& verb) {
  if (const auto error = connection_.connect()) {
    return told(*error);
  }
  static constexpr Verb verbs[] = {
      {"ls", &ZkCommand::list},           {"get", &ZkCommand::get},
      {"set", &ZkCommand::set},           {"create", &ZkCommand::create},
      {"rm", &ZkCommand::remove},         {"stat", &ZkCommand::stat},
      {"watch", &ZkCommand::watch},       {"config", &ZkCommand::config},
      {"reconfig", &ZkCommand::reconfig}, {"copy", &ZkCommand::copy},
      {"quota", &ZkCommand::quota},       {"share", &ZkCommand::share},
      {"unshare", &ZkCommand::share}};
  int code = exit_usage;
  for (const Verb& candidate : verbs) {
    if (verb == candidate.name) {
      code = (this->*candidate.run)();
    }
  }
  connection_.leave();
  return code;
}

// What can be told wrong before any server is asked; nullopt if nothing is.
std::optional<int> usage_error(const std::vector<std::string>& words) {
  const std::string& verb = words.front();
  if (verb == "config" || verb == "reconfig" || (verb == "quota" && words.size() == 1)) {
    return std::nullopt;
  }
  if (words.size() < 2 || !words[1].starts_with('/')) {
    return fail("zk", Error{ErrorCode::invalid_argument, "give a path that begins with /"},
                "synod zk " + verb + " /path");
  }
  return std::nullopt;
}

// After `synod login` only the masters are known.
int run_zk(Session& session, const ZkFlags& flags, const Target& target) {
  if (!target.coordinators.empty() || !session.tls().enabled()) {
    return ZkCommand(session, flags, target).run(flags.words.front());
  }
  TicketNetwork tickets(session, target, "zookeeper",
                        flags.words.size() < 2 ? "/" : flags.words[1]);
  const auto servers = tickets.open();
  return servers ? ZkCommand(session, flags, *servers, &tickets).run(flags.words.front())
                 : fail("zk", servers.error());
}

}  // namespace

int zk_main(const std::vector<std::string>& arguments) {
  ZkFlags zk;
  Flags flags("zk");
  add_target_flags(flags, &zk.target);
  flags.duration("timeout", &zk.timeout, "timeout for each request");
  flags.toggle("parents,-c", &zk.create_parents,
               "set, create: create missing nodes and their parents");
  flags.toggle("ephemeral,-e", &zk.ephemeral,
               "create: an ephemeral node, which exists while this command runs");
  flags.toggle("sequential,-s", &zk.sequential, "create: append a sequence number");
  flags.toggle("recursive,-r", &zk.recursive, "rm: also delete the children");
  flags.toggle("tree,-R", &zk.tree, "ls: print the paths of the whole subtree");
  flags.number("version", &zk.version, "set, rm: only if it has this version");
  flags.text("auth=SCHEME:CREDENTIALS", &zk.auth,
             "scheme:credentials, such as digest:user:password");
  flags.text("add=SERVER,...", &zk.add,
             "reconfig: server.N=host:port:electionPort[:role];clientPort,...");
  flags.text("remove=ID,...", &zk.remove, "reconfig: IDs of the servers to remove, such as 3,4");
  flags.text("members=SERVER,...", &zk.members,
             "reconfig: the complete new membership, comma-separated");
  flags.text("to=URL", &zk.to, "copy: the destination, zk://host:port,...");
  flags.text("from=VERSION", &zk.from,
             "reconfig: only if this is the current configuration version (hexadecimal)");
  flags.text("nodes,-n=N", &zk.quota.nodes, "quota: soft limit on nodes (logs a warning), or none");
  flags.text("bytes,-b=N", &zk.quota.bytes, "quota: soft limit on bytes of data");
  flags.text("hard-nodes,-N=N", &zk.quota.nodes_hard,
             "quota: hard limit on nodes; needs enforceQuota");
  flags.text("hard-bytes,-B=N", &zk.quota.bytes_hard, "quota: hard limit on bytes of data");
  flags.toggle("delete", &zk.quota.remove, "quota: remove the quota");
  flags.rest("VERB", &zk.words, "");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  if (const auto error = usage_error(zk.words)) {
    return *error;
  }
  if (zk.words.front() == "set" || zk.words.front().ends_with("share") ||
      (zk.words.front() == "rm" && !zk.recursive)) {
    summarize_as(zk.target.output);
  }
  Session session;
  if (flags.given().contains("timeout")) {
    session.slowness().ignore();
  }
  const auto target = find_target(session, zk.target);
  if (!target) {
    return fail("zk", target.error());
  }
  if (target->file && !may_recover(session, *target)) {
    const bool any = std::any_of(
        target->file->processes.begin(), target->file->processes.end(),
        [&](const ClusterProcess& p) { return session.machine().processes().alive(p.process); });
    if (!any) {
      return fail("zk",
                  Error{ErrorCode::unreachable, "no cluster is running in " + target->directory +
                                                    "; start it with `synod up`"});
    }
  }
  return run_zk(session, zk, *target);
}

}  // namespace synod::cli
