// `synod up`: a whole cluster of processes on this machine, kept running by a supervisor of its
// own.
//
// up           checks, starts `synod supervise` as a session of its own, waits until the cluster is
//              ready, prints what it got; without --detach it stays and takes all down on Ctrl-C.
// supervise    the supervisor: not for people, takes up's flags.
#include "cli/cluster/up.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>

#include <fmt/format.h>

#include "cli/client/local_users.h"
#include "cli/cluster/secure.h"
#include "platform/http/members.h"
#include "platform/ports/entropy.h"
#include "server/config/certificates.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"
#include "server/config/secrets_key.h"
#include "server/config/typed.h"
#include "server/processes/down.h"
#include "server/processes/set_aside.h"
#include "server/processes/supervisor.h"
#include "server/processes/up_plan.h"
#include "server/session/cluster_view.h"
#include "server/session/session.h"

namespace synod::cli {
namespace {

constexpr Duration ready_timeout = Duration::seconds(60);
constexpr Duration ready_poll_interval = Duration::millis(30);

struct UpFlags {
  UpOptions options;
  bool detach = false;
  bool no_restart = false;
  UpWorkload* workload = nullptr;
};

void add_flags(Flags& flags, UpFlags* up) {
  flags.text("dir=DIR", &up->options.directory, "the directory for state, logs and cluster.json");
  flags.number("coordinators", &up->options.coordinators, "the number of coordinators (1, 3 or 5)");
  flags.number("masters", &up->options.masters,
               "the number of masters; 0 starts only the coordinators");
  flags.number("agents", &up->options.agents, "the number of agents");
  flags.number("services", &up->options.services, "the number of app schedulers");
  flags.number("base-port", &up->options.base_port,
               "first of the ports to use; 0: 2181, 5050, 5061, 8080, 31000 and up");
  flags.text("zk=URL", &up->options.zk,
             "use these ZooKeeper servers (zk://host:port,.../mesos), start no coordinators");
  flags.toggle("secure", &up->options.secure, "use mutual TLS on every port");
  flags.text("local=owner|everyone|GROUP", &up->options.local,
             "which local users have full access besides root and you: owner (none), everyone, or "
             "a Unix group");
  flags.toggle("detach", &up->detach, "return once the cluster is ready");
  flags.toggle("no-restart", &up->no_restart, "do not restart servers that exit");
}

std::vector<std::string> supervise_command(const UpFlags& up) {
  std::vector<std::string> command = {own_path(),
                                      "supervise",
                                      "--dir=" + up.options.directory,
                                      fmt::format("--coordinators={}", up.options.coordinators),
                                      fmt::format("--masters={}", up.options.masters),
                                      fmt::format("--agents={}", up.options.agents),
                                      fmt::format("--services={}", up.options.services),
                                      fmt::format("--base-port={}", up.options.base_port)};
  if (!up.options.zk.empty()) {
    command.push_back("--zk=" + up.options.zk);
  }
  if (up.options.secure) {
    command.push_back("--secure");
  }
  if (!up.options.local.empty()) {
    command.push_back("--local=" + up.options.local);
  }
  if (up.no_restart) {
    command.push_back("--no-restart");
  }
  if (up.options.own_addresses) {
    command.push_back("--own-addresses");
  }
  return command;
}

Status settle_access(const Result<ClusterFile>& earlier, UpOptions* options) {
  SYNOD_TRY(settle_security(earlier, options->directory, &options->secure));
  const bool needs_users = !earlier && !options->secure && options->local != "everyone";
  return needs_users ? check_local_users_are_known() : Status();
}

// Every port must be free before anything is started: half a cluster helps nobody.
Status check_ports(Session& session, const UpPlan& plan) {
  for (const PlannedProcess& process : plan.processes) {
    SYNOD_TRY_ASSIGN(const ports::HostPort at, ports::parse_host_port(process.address, 0));
    const auto listener = session.machine().network().listen(session.lane(), {at.host, at.port}, {},
                                                             [](std::unique_ptr<ports::Stream>) {});
    if (!listener) {
      const std::string& why = listener.error().message;
      const bool taken = listener.error().code == ErrorCode::already_exists;
      if (taken && !is_listened_at(at.port)) {
        return Error{
            listener.error().code,
            fmt::format(
                "{} needs {}, which an outgoing connection of this machine is using; try again in "
                "a minute, or keep such connections away: sysctl net.ipv4.ip_local_port_range",
                process.id, process.address)};
      }
      return Error{listener.error().code,
                   fmt::format("{} needs {}, {}", process.id, process.address,
                               taken ? "where another process is listening" : "but " + why)};
    }
  }
  return {};
}

// Logs are made in steps: with less than this the first of them would fail, and nobody would say
// why.
Status check_disk(const ports::Host& host, const std::string& directory) {
  constexpr std::uint64_t least_bytes = 32ULL << 20;
  const auto space = host.disk_space(directory);
  if (space && space->available_bytes < least_bytes) {
    return Error{ErrorCode::full,
                 fmt::format("only {} KiB are free in {}; a cluster needs {} MiB to start",
                             space->available_bytes >> 10, directory, least_bytes >> 20)};
  }
  return {};
}

// The kernel may give their ports to outgoing connections, where there are no others.
void tell_of_task_ports(const UpOptions& options, const UpPlan& plan) {
  if (plan.shares.empty()) {
    return;
  }
  const PortRange ports = {plan.shares.front().port_first, plan.shares.back().port_last};
  if (overlaps(options.outgoing, ports)) {
    stdio::println(
        stderr,
        " outgoing connections may take ports of tasks, which fail then; keep them free:\n"
        " sysctl -w net.ipv4.ip_local_reserved_ports={}-{}",
        ports.first, ports.last);
  }
}

// Only `join` gives an agent no name. A new cluster would take over its tasks and volumes.
Status check_not_a_node(Session& session, const Result<ClusterFile>& earlier,
                        const std::string& directory) {
  const ClusterProcess* agent = earlier ? earlier->find("a1") : nullptr;
  const auto names_it = [](const std::string& word) { return word.starts_with("--attributes="); };
  if (agent == nullptr || std::ranges::any_of(agent->command, names_it) ||
      session.machine().processes().alive(earlier->supervisor)) {
    return {};
  }
  return Error{ErrorCode::already_exists,
               short_path(directory) +
                   " holds a node of a joined cluster. To start it, repeat its "
                   "`synod join` command; for a new cluster, use another --dir"};
}

// An ensemble keeps its size: another number of voters would be another ensemble on old data.
Status check_earlier(ports::Disk& disk, const UpPlan& plan) {
  const auto earlier = read_cluster_file(disk, plan.directory);
  if (!earlier) {
    return {};
  }
  std::size_t planned = 0;
  for (const PlannedProcess& process : plan.processes) {
    planned += process.role == "coordinator" ? 1 : 0;
  }
  const std::size_t before = earlier->of_role("coordinator").size();
  if (before != 0 && planned != 0 && before != planned) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("{} holds a cluster of {} coordinators, not {}; keep the number, or "
                             "use another --dir",
                             plan.directory, before, planned)};
  }
  return {};
}

// The numbers of the cluster that runs, for those that were not asked for; an error if others were.
Status adopt_running(const ClusterFile& file, const UpPlan& plan, UpOptions* options) {
  const UpOptions defaults;
  const auto adopt = [&](const char* role, const char* flag,
                         std::int64_t UpOptions::*count) -> Status {
    const auto running = static_cast<std::int64_t>(file.of_role(role).size());
    if (options->*count != running && options->*count != defaults.*count) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("a cluster with --{}={} runs in {}; stop it first", flag, running,
                               short_path(options->directory))};
    }
    options->*count = running;
    return {};
  };
  SYNOD_TRY(adopt("coordinator", "coordinators", &UpOptions::coordinators));
  SYNOD_TRY(adopt("master", "masters", &UpOptions::masters));
  SYNOD_TRY(adopt("agent", "agents", &UpOptions::agents));
  SYNOD_TRY(adopt("services", "services", &UpOptions::services));
  const ClusterProcess* m1 = file.find("m1");
  for (const PlannedProcess& process : plan.processes) {
    if (options->base_port != 0 && m1 != nullptr && process.id == m1->id &&
        process.address != m1->address) {
      return Error{ErrorCode::invalid_argument,
                   fmt::format("the cluster in {} runs on other ports (m1 at {}); stop it first",
                               short_path(options->directory), m1->address)};
    }
  }
  if (file.of_role("coordinator").empty()) {
    options->zk = file.zk;
  }
  return {};
}

// An agent that is left out takes its volumes with it, so only --agents lowers their number.
void keep_earlier_agents(const Result<ClusterFile>& earlier, const Flags& flags,
                         UpOptions* options) {
  if (earlier && options->masters > 0 && !flags.given().contains("agents")) {
    options->agents =
        std::max<std::int64_t>(options->agents, std::ssize(earlier->of_role("agent")));
  }
}

// A new cluster that is not the machine's usual one; later as it was made.
bool has_own_addresses(const Result<ClusterFile>& earlier, std::int64_t base_port) {
  if (!earlier) {
    return base_port != 0;
  }
  const ClusterProcess* agent = earlier->find("a1");
  return agent != nullptr && std::ranges::contains(agent->command, "--service_ports=own");
}

std::vector<std::string> gone_agents(ports::Disk& disk, const UpOptions& options) {
  std::vector<std::string> gone;
  for (std::int64_t number = 1; number <= options.agents; ++number) {
    if (std::string id = fmt::format("a{}", number);
        is_gone_agent(disk, options.directory + "/" + id)) {
      gone.push_back(std::move(id));
    }
  }
  return gone;
}

// The masters reject their ids for good, so new agents take their places.
Status replace_gone_agents(ports::Disk& disk, const UpOptions& options) {
  for (const std::string& id : gone_agents(disk, options)) {
    SYNOD_TRY_ASSIGN(const std::string aside, set_aside(disk, options.directory + "/" + id));
    stdio::println(" {} was marked gone, and starts as a new agent; its old files are in {}", id,
                   short_path(aside));
  }
  return {};
}

Status write_files(Session& session, const UpOptions& options, UpPlan plan) {
  ports::Disk& disk = session.machine().disk();
  SYNOD_TRY(replace_gone_agents(disk, options));
  SYNOD_TRY(make_closed_directories(disk, plan.directory, plan.processes));
  for (const auto& [path, content] : plan.files) {
    SYNOD_TRY(ports::write_file_atomically(disk, path, content));
  }
  SYNOD_TRY(make_secrets_key(secrets_key_in(plan.directory)));
  const std::uint64_t random = session.lane().entropy().next();
  return !plan.tls.empty()       ? make_secure(plan, random)
         : plan.registry.empty() ? Status()
                                 : write_registry(plan.registry, plan, random);
}

// One that is cordoned or drained stays so, and is ready all the same.
std::int64_t connected_agents(const ClusterView& view) {
  return std::ranges::count_if(view.json["agents"].items(), [](const json::Value& agent) {
    const std::string_view state = agent["state"].as_string();
    return state == "active" || state == "deactivated" || state == "draining";
  });
}

// What is still missing, in words; empty when the cluster is ready.
std::string missing(ports::Disk& disk, const ClusterView& view, const UpOptions& options) {
  if (options.zk.empty() && view.coordinators_alive() < options.coordinators) {
    return fmt::format("{} of {} coordinators", view.coordinators_alive(), options.coordinators);
  }
  if (options.masters == 0) {
    return view.coordinator_leader().empty() ? "a leader" : "";
  }
  if (view.master_leader().empty()) {
    return "a leading master";
  }
  const std::int64_t agents = options.agents - std::ssize(gone_agents(disk, options));
  if (connected_agents(view) < agents) {
    return fmt::format("{} of {} agents", connected_agents(view), agents);
  }
  if (options.services > 0 && !view.subscribed("synod-services")) {
    return "the app scheduler";
  }
  return "";
}

std::string range(const std::vector<std::string>& addresses) {
  if (addresses.size() < 2) {
    return addresses.empty() ? "" : addresses.front();
  }
  const std::string& last = addresses.back();
  return addresses.front() + "-" + last.substr(last.rfind(':') + 1);
}

std::string members(const Target& target, const std::string& role, const std::string& leader) {
  std::string text;
  for (const ClusterProcess* process : target.file->of_role(role)) {
    text +=
        (text.empty() ? "" : "  ") + process->id + (process->address == leader ? " leader" : "");
  }
  return text;
}

std::vector<std::string> addresses_of(const Target& target, const std::string& role) {
  std::vector<std::string> all;
  for (const ClusterProcess* process : target.file->of_role(role)) {
    all.push_back(process->address);
  }
  return all;
}

// "(cgroups v1, runc 1.1.5)", by what the agents themselves have found; empty if none can be asked.
std::string found_by_agents(Session& session, const Target& target) {
  constexpr Duration patience = Duration::millis(500);
  std::string text;
  for (const std::string& address : addresses_of(target, "agent")) {
    const auto agent = session.get(address, "/synod/v1/agent", patience);
    if (!agent) {
      continue;
    }
    const std::string runtime((*agent)["runtime"].as_string());
    const std::string found = std::string((*agent)["isolation"].as_string()) + ", " +
                              (runtime.empty() ? "no runc or crun" : runtime);
    if (!text.contains(found)) {  // agents of one machine find the same
      text += (text.empty() ? "" : " | ") + found;
    }
  }
  return text.empty() ? "" : "   (" + text + ")";
}

// "1 cpu, 10.2 GiB, ports 31000-31499 | 31500-31999": what each has, as the leading master knows
// it.
std::string shares_of(const ClusterView& view) {
  std::vector<std::string> sizes;
  std::map<std::string, std::string> ports_by_name;
  for (const json::Value& agent : view.json["agents"].items()) {
    const json::Value& total = agent["total"];
    const double cpus = total["cpus"].as_double();
    const std::string size =
        fmt::format("{} {}, {:.1f} GiB", number_in_words(cpus), cpus == 1 ? "cpu" : "cpus",
                    total["mem"].as_double() / 1024);
    if (!std::ranges::contains(sizes, size)) {
      sizes.push_back(size);
    }
    std::string ports(total["ports"].as_string());
    std::erase_if(ports, [](char c) { return c == '[' || c == ']'; });
    ports_by_name[std::string(agent["name"].as_string())] = ports;
  }
  std::string text = fmt::to_string(fmt::join(sizes, " | "));
  std::string ports;
  for (const auto& [name, of_one] : ports_by_name) {
    ports += (ports.empty() ? ", ports " : " | ") + of_one;
  }
  return text + ports;
}

void print_ready(Session& session, const ClusterView& view, const Target& target,
                 std::int64_t millis) {
  std::vector<std::vector<std::string>> rows;
  if (const auto all = addresses_of(target, "coordinator"); !all.empty()) {
    rows.push_back({"coordinators", members(target, "coordinator", view.coordinator_leader()),
                    range(all),
                    fmt::format("quorum {}/{}, ballot {}", view.coordinators_alive(),
                                view.coordinators(), view.json["quorum"]["ballot"].as_int())});
  }
  std::string etcd_urls;
  for (const ClusterProcess* process : target.file->of_role("coordinator")) {
    etcd_urls += (etcd_urls.empty() ? "" : ",") + process->etcd;
  }
  const auto print_rows = [&rows, &etcd_urls] {
    stdio::print("{}", table(rows));
    if (!etcd_urls.empty()) {
      stdio::println(" etcd API      {}", etcd_urls);
    }
  };
  const auto masters = addresses_of(target, "master");
  if (masters.empty()) {
    print_rows();
    stdio::println(" logs          {}/logs    ready in {}\n{}", short_path(target.directory),
                   span_in_words(millis),
                   as_typed(" try:  synod zk set -c /config/limit 100      synod status      "
                            "synod down"));
    return;
  }
  rows.push_back({"masters", members(target, "master", view.master_leader()), range(masters),
                  fmt::format("epoch {}", view.epoch())});
  if (!addresses_of(target, "agent").empty()) {
    rows.push_back({"agents", members(target, "agent", ""),
                    shares_of(view) + found_by_agents(session, target)});
  }
  print_rows();
  stdio::println(" console       {}{}   logs  {}/logs    ready in {}",
                 http::scheme_of(session.tls()), masters.front(), short_path(target.directory),
                 span_in_words(millis));
  if (!target.tls.empty()) {
    const std::string p12 = short_path(target.directory) + "/tls/client.p12";
    stdio::println(" secured       browsers import {}, {}", p12, browser_password_in_words(p12));
  }
  // Started by ./dev, which can also break it on purpose.
  const bool from_dev = own_environment().contains("SYNOD_DEV");
  const std::string last = from_dev ? "./dev chaos   (kills leaders; watch)" : "synod down";
  stdio::println(
      "{}", as_typed(" try:  synod run --name web --instances 2 --ports 1 -- 'exec python3 -m "
                     "http.server $PORT0'\n       synod zk set -c /config/limit 100      synod "
                     "status      " +
                     last));
}

// Where rights are on, whoever starts the cluster need not be somebody who may look at it.
void print_closed(Session& session, const Target& target, std::int64_t millis) {
  stdio::println(" console       {}{}   logs  {}/logs    ready in {}",
                 http::scheme_of(session.tls()), addresses_of(target, "master").front(),
                 short_path(target.directory), span_in_words(millis));
  stdio::println("{}", as_typed(" access control is on: synod login"));
}

// Waits until the cluster answers as it should; the view is null if it tells us nothing. Says what
// was missing when it gives up.
Result<ClusterView> wait_ready(Session& session, const UpFlags& up, ports::ProcessId supervisor) {
  Deadline deadline = session.deadline(ready_timeout);
  TargetOptions by_directory;
  by_directory.directory = up.options.directory;
  std::string lacks = "everything";
  while (!deadline.has_passed()) {
    auto target = find_target(session, by_directory);
    if (target && target->file->supervisor == supervisor) {
      target->patient = false;  // this loop is the patience
      auto view = read_cluster_view(session, *target);
      if (!view && view.error().code == ErrorCode::permission_denied) {
        return ClusterView();  // a master that judges knows its cluster
      }
      lacks = view ? missing(session.machine().disk(), *view, up.options) : view.error().message;
      if (lacks.empty()) {
        return view;
      }
    }
    if (!session.machine().processes().alive(supervisor)) {
      return Error{ErrorCode::internal,
                   "the supervisor exited; see " + up.options.directory + "/logs/up.log"};
    }
    if (!session.wait(ready_poll_interval)) {
      return Error{ErrorCode::closed, "interrupted while waiting for " + lacks};
    }
  }
  return Error{ErrorCode::timed_out,
               fmt::format("not ready after {} s: {}; see {}/logs", deadline.elapsed().seconds(),
                           lacks, up.options.directory)};
}

Result<ports::ProcessId> start_supervisor(Session& session, const UpFlags& up) {
  ports::ProcessSpec spec;
  spec.argv = supervise_command(up);
  spec.env = own_environment();
  spec.env["SYNOD_CLUSTER"] = up.options.directory;
  spec.env.erase("SYNOD_TOKEN");  // a person's, and no matter of servers and tasks
  spec.directory = up.options.directory;
  spec.new_session = true;
  const std::string log = up.options.directory + "/logs/up.log";
  spec.descriptors = {{1, ports::Descriptor::Kind::append_file, log},
                      {2, ports::Descriptor::Kind::append_file, log}};
  SYNOD_TRY_ASSIGN(const auto child, session.machine().processes().spawn(session.lane(), spec));
  return child->id();
}

// What commands need to find the cluster; nothing where they look by themselves.
std::string flags_to_find(const std::string& directory) {
  return directory == absolute_path(default_directory()) ? "" : "--dir=" + short_path(directory);
}

// What the servers themselves complained of last, a line each.
void tell_last_errors(const std::string& directory) {
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory + "/logs", error)) {
    std::ifstream log(entry.path());
    std::string last;
    for (std::string line; std::getline(log, line);) {
      if (line.contains(" error ")) {
        last = line;
      }
    }
    if (!last.empty()) {
      stdio::println(stderr, " {}: {}", entry.path().filename().string(), last);
    }
  }
}

// `found`: it ran before this command, and runs on after it.
int ready(Session& session, const UpFlags& up, ports::ProcessId supervisor, Instant started,
          bool found) {
  const auto view = wait_ready(session, up, supervisor);
  if (!view) {
    const int code = fail("up", view.error());
    tell_last_errors(up.options.directory);
    return code;
  }
  TargetOptions by_directory;
  by_directory.directory = up.options.directory;
  const auto target = find_target(session, by_directory);
  if (!target) {
    return fail("up", target.error());
  }
  set_typed_flags(flags_to_find(up.options.directory));
  // A cluster that was there before keeps what it was told then, unless this asks for another.
  if (!up.options.local.empty() && up.options.masters > 0) {
    if (const Status open = open_to(session, *target, up.options.local); !open) {
      return fail("up", open.error());
    }
  }
  const std::int64_t millis = (session.lane().now() - started).millis();
  if (view->json.is_null()) {
    print_closed(session, *target, millis);
  } else {
    print_ready(session, *view, *target, millis);
  }
  for (const std::string& id : gone_agents(session.machine().disk(), up.options)) {
    stdio::println(" {} was marked gone and does not run; {}", id,
                   as_typed("for a new agent in its place: synod down, then synod up"));
  }
  std::fflush(stdout);
  if (const int exit = up.workload->deploy(session, *target); exit != exit_success) {
    return session.interrupted() && !up.detach && !found ? take_down(session, up.options.directory)
                                                         : exit;
  }
  if (up.detach || found) {
    return exit_success;
  }
  stdio::println(" Ctrl-C stops the cluster");
  std::fflush(stdout);
  session.machine().run();
  return take_down(session, up.options.directory);
}

void warn_of_second_cluster(ports::Disk& disk, const Flags& flags, const std::string& directory) {
  if (!flags.given().contains("dir") && !read_cluster_file(disk, directory) &&
      read_cluster_file(disk, machine_cluster_directory())) {
    stdio::println(stderr,
                   " warning: this is a second cluster, without the projects and volumes of {}. "
                   "Commands use it from here until you delete {}",
                   machine_cluster_directory(), directory);
  }
}

}  // namespace

int start_cluster(const std::vector<std::string>& arguments, UpWorkload& workload) {
  UpFlags up;
  up.workload = &workload;
  up.options.directory = default_directory();
  Flags flags("up");
  add_flags(flags, &up);
  workload.add_flags(flags);
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  up.options.directory = absolute_path(up.options.directory);
  set_typed_flags(flags_to_find(up.options.directory));
  if (const Status settled = settle_counts(&up.options); !settled) {
    return fail("up", settled.error(), "synod up --help");
  }
  Session session;
  const Instant started = session.lane().now();
  ports::Disk& disk = session.machine().disk();
  const auto earlier = read_cluster_file(disk, up.options.directory);
  const Status own = check_not_a_node(session, earlier, up.options.directory);
  if (const Status settled = own ? settle_access(earlier, &up.options) : own; !settled) {
    return fail("up", settled.error());
  }
  warn_of_second_cluster(disk, flags, up.options.directory);
  if (earlier && up.options.base_port == 0) {
    up.options.base_port = base_port_of(*earlier);
  }
  if (const Status prepared = workload.prepare(session, flags, !earlier, &up.options); !prepared) {
    return fail("up", prepared.error());
  }
  keep_earlier_agents(earlier, flags, &up.options);
  up.options.own_addresses = has_own_addresses(earlier, up.options.base_port);
  up.options.outgoing = outgoing_ports();
  up.options.closes_registry = closes_registry(earlier, up.options);
  const auto plan = plan_up(up.options, own_path(), session.machine().host());
  if (!plan) {
    return fail("up", plan.error(), "synod up --help");
  }
  if (earlier && session.machine().processes().alive(earlier->supervisor)) {
    if (const Status same = adopt_running(*earlier, *plan, &up.options); !same) {
      return fail("up", same.error(), "synod down");
    }
    stdio::println(" already running in {}", short_path(up.options.directory));
    return ready(session, up, earlier->supervisor, started, true);
  }
  // Servers that outlived a killed supervisor make way; tasks run on and are found again.
  end_servers(session, up.options.directory);
  if (const Status ok = check_earlier(disk, *plan); !ok) {
    return fail("up", ok.error());
  }
  if (const Status free = check_ports(session, *plan); !free) {
    return fail("up", free.error(), "synod up --base-port P, or stop what listens there");
  }
  if (const Status written = write_files(session, up.options, *plan); !written) {
    return fail("up", written.error());
  }
  if (const Status room = check_disk(session.machine().host(), plan->directory); !room) {
    return fail("up", room.error(), "synod up --dir DIRECTORY");
  }
  tell_of_task_ports(up.options, *plan);
  const auto supervisor = start_supervisor(session, up);
  if (!supervisor) {
    return fail("up", supervisor.error());
  }
  return ready(session, up, *supervisor, started, false);
}

int supervise_main(const std::vector<std::string>& arguments) {
  UpFlags up;
  Flags flags("supervise", "keep the processes of a cluster running");
  add_flags(flags, &up);
  flags.toggle("own-addresses", &up.options.own_addresses, "leave 127.0.0.1 to other clusters");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  machine::Machine machine({});
  up.options.outgoing = outgoing_ports();
  up.options.closes_registry = std::filesystem::exists(registry_file(up.options.directory));
  const auto plan = plan_up(up.options, own_path(), machine.host());
  if (!plan) {
    return fail("supervise", plan.error());
  }
  SupervisorOptions options;
  options.restart = !up.no_restart;
  options.environment = own_environment();
  // Meant for other masters and agents: those of the shell, or of a task that this runs in.
  std::erase_if(options.environment, [](const auto& variable) {
    const std::string& name = variable.first;
    return name.starts_with("MESOS_") || name.starts_with("LIBPROCESS_") || name == "SYNOD_TLS";
  });
  Supervisor supervisor(machine.main_lane(), machine.processes(), machine.disk(), *plan, options);
  if (const Status started = supervisor.start(); !started) {
    machine.log().error("up", "{}", started.error().message);
  }
  machine.run();
  machine.log().info("up", "stopping {} processes", supervisor.running());
  supervisor.stop([&] { machine.stop(); });
  machine.run();
  return exit_success;
}

}  // namespace synod::cli
