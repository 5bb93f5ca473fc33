#include "orchestration/agent/members/members.h"

#include <utility>

#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/os/sweep.h"
#include "platform/base/backoff.h"
#include "platform/json/value.h"
#include "platform/ports/entropy.h"

namespace synod::agent {
namespace {

constexpr std::size_t member_file_max = 1 << 16;
constexpr std::uint64_t member_log_max = 10 << 20;
constexpr std::string_view removed_suffix = ".removed";
constexpr Duration member_probe_interval = Duration::seconds(5);
constexpr Duration member_hangs_after = Duration::seconds(30);
constexpr Duration member_load_time_max = Duration::seconds(600);  // of a large snapshot
constexpr Duration member_stop_time_max = Duration::seconds(10);

std::string setting_of(const mesos::MemberOrder& order, const std::string& key) {
  for (const std::string& line : order.settings) {
    if (line.starts_with(key + "=")) {
      return line.substr(key.size() + 1);
    }
  }
  return "";
}

json::Value read_member_file(ports::Disk& disk, const std::string& path) {
  return json::parse(ports::read_file(disk, path, member_file_max).value_or("")).value_or({});
}

// A log that is not private yet, as those of 0.5.0, is written anew.
Status prepare_member_log(ports::Disk& disk, const std::string& path, const std::string& user,
                          bool is_private) {
  const auto file = disk.open(path, ports::OpenMode::read);
  const bool is_large = file && (*file)->size().value_or(0) > member_log_max;
  if (is_large) {
    static_cast<void>(disk.rename(path, path + ".1"));  // else it grows on
  }
  // Without another user there is nobody to hide it from, and only root appends to such a file.
  if (user.empty() || (is_private && file && !is_large)) {
    return {};
  }
  return disk.write_private(path, &user, ports::read_file(disk, path, member_log_max).value_or(""));
}

std::string member_cgroup(const mesos::MemberOrder& order) { return "member-" + order.key; }

// Returns the directories that its process enters.
Result<std::vector<std::string>> make_member_cgroup(ports::Disk& disk,
                                                    const containerizer::Cgroups& cgroups,
                                                    const mesos::MemberOrder& order) {
  if (order.mem_max_milli == 0) {
    return std::vector<std::string>();
  }
  const std::uint64_t bytes = (static_cast<std::uint64_t>(order.mem_max_milli) << 20) / 1000;
  containerizer::CgroupPlan plan = containerizer::plan_cgroups(
      cgroups, member_cgroup(order),
      {.cpus_milli = order.cpus_milli, .memory_bytes = bytes, .memory_bytes_max = bytes});
  for (const std::string& directory : plan.directories) {
    SYNOD_TRY(disk.make_passing_directories(directory));
  }
  for (const containerizer::FileWrite& write : plan.writes) {
    SYNOD_TRY(write_kernel_file(disk, write));
  }
  return std::move(plan.directories);
}

}  // namespace

struct Members::Member {
  std::string directory;
  std::string framework;
  std::string user;
  mesos::MemberOrder order;
  std::string error;

  std::optional<ports::ProcessId> process;
  std::int64_t restart = 0;  // with which that was started
  std::unique_ptr<ports::Child> child;
  std::unique_ptr<ports::ProcessWatch> watch;
  std::unique_ptr<http::Call> probe;
  Instant started;
  Instant killed_at;  // unless it answers until then
  bool is_ending = false;
  Backoff backoff{Duration::millis(200), Duration::seconds(10)};
  ports::Scope scope;  // of the present process, or of the wait for the next
};

Members::Members(const LauncherPorts& ports, ports::Network& network, Removal& removal,
                 MembersOptions options, MembersHandler handler)
    : ports_(ports),
      client_(ports.lane, network),
      removal_(removal),
      options_(std::move(options)),
      handler_(std::move(handler)) {
  for (const std::string& name : ports_.disk.list(options_.directory).value_or({})) {
    if (name.ends_with(removed_suffix)) {
      removal_.remove({options_.directory + "/" + name});
    } else {
      recover(name);
    }
  }
}

Members::~Members() = default;

void Members::recover(const std::string& key) {
  auto member = std::make_unique<Member>();
  member->directory = options_.directory + "/" + key;
  const json::Value stored = read_member_file(ports_.disk, member->directory + "/member.json");
  const auto order = mesos::member_order_from(stored["order"].as_string());
  if (!order) {
    ports_.lane.log().error("agent", "{}/member.json cannot be read: the member waits for an order",
                            member->directory);
    return;
  }
  const json::Value last = read_member_file(ports_.disk, member->directory + "/process.json");
  const ports::ProcessId process{last["pid"].as_int(),
                                 static_cast<std::uint64_t>(last["start_time"].as_int())};
  const bool runs =
      last["boot_id"].as_string() == options_.boot_id && ports_.processes.alive(process);
  // No order would reach it any more. Its ensemble replaces it once it is silent.
  if (stored["agent_id"].as_string() != handler_.agent_id()) {
    ports_.lane.log().warning("agent",
                              "{} belongs to a former agent of this machine and is not started",
                              member->directory);
    static_cast<void>(runs ? ports_.processes.signal(process, ports::signal_terminate) : Status());
    return;
  }
  member->order = *order;
  member->framework = std::string(stored["framework"].as_string());
  member->user = std::string(stored["user"].as_string());
  Member& kept = *(members_[key] = std::move(member));
  if (!runs) {
    return start(kept);
  }
  kept.process = process;
  kept.restart = last["restart"].as_int();
  watch(kept);
}

void Members::obey(const std::string& framework, const mesos::MemberOrder& order) {
  const auto known = members_.find(order.key);
  if (stopped_ || (known != members_.end() && known->second->framework != framework)) {
    return;
  }
  if (known == members_.end() && order.removes) {
    return handler_.answer(framework, {order.key, true});
  }
  if (known == members_.end()) {
    auto member = std::make_unique<Member>();
    const auto user = handler_.user_of(framework, order);
    member->directory = options_.directory + "/" + order.key;
    member->framework = framework;
    member->user = user ? *user : "";
    member->order = order;
    if (const Status saved = user ? save(*member, order) : Status(user.error()); !saved) {
      return handler_.answer(framework, {order.key, false, {}, saved.error().message});
    }
    return start(*(members_[order.key] = std::move(member)));
  }
  Member& member = *known->second;
  if (order != member.order && !member.order.removes) {
    // A removal is repeated until it is confirmed, and must work on a full disk.
    if (const Status saved = order.removes ? Status() : save(member, order); !saved) {
      return handler_.answer(framework, {order.key, false, {}, saved.error().message});
    }
    member.order = order;
  }
  if (member.order.removes && !member.process) {
    return remove(order.key);
  }
  if (member.process && (member.order.removes || member.restart != member.order.restart)) {
    terminate(member);
  }
  answer(member);
}

Status Members::save(const Member& member, const mesos::MemberOrder& order) {
  SYNOD_TRY(ports_.disk.make_passing_directories(member.directory));
  // Private before it has any content: the order holds a key.
  const std::string ours;
  const std::string path = member.directory + "/member.json";
  SYNOD_TRY(ports_.disk.write_private(
      path + ".new", &ours,
      json::to_string(json::Value::object({{"format", 1},
                                           {"agent_id", handler_.agent_id()},
                                           {"framework", member.framework},
                                           {"user", member.user},
                                           {"order", mesos::to_text(order)}}))));
  // For reading: only root could open that file for writing.
  SYNOD_TRY_ASSIGN(const auto file, ports_.disk.open(path + ".new", ports::OpenMode::read));
  SYNOD_TRY(file->flush());
  SYNOD_TRY(ports_.disk.rename(path + ".new", path));
  // Up to the agent's work_dir: a name that a power cut takes away takes all data below with it.
  SYNOD_TRY(ports_.disk.sync_directory(member.directory));
  SYNOD_TRY(ports_.disk.sync_directory(options_.directory));
  return ports_.disk.sync_directory(options_.directory.substr(0, options_.directory.rfind('/')));
}

void Members::start(Member& member) {
  if (const Status spawned = spawn(member); spawned) {
    member.error.clear();
    watch(member);
  } else {
    member.error = spawned.error().message;
    start_later(member);
  }
  answer(member);
}

Result<std::string> Members::tls_settings(const Member& member) {
  const std::string key = member.directory + "/peer.pem";
  SYNOD_TRY(ports_.disk.write_private(key, &member.user, member.order.peer_pem));
  return "ssl.quorum.keyStore.location=" + key + "\nssl.quorum.trustStore.location=" + key + "\n";
}

// The directory is the agent's, so that the member's user cannot redirect what root writes there.
Status Members::spawn(Member& member) {
  ports::Disk& disk = ports_.disk;
  const std::string data = member.directory + "/data";
  if (!member.order.founds && !member.order.has_peers &&
      !disk.exists(data + "/log").value_or(false)) {
    return Error{ErrorCode::not_found,
                 "its data is lost, and there is no other member to copy it from"};
  }
  SYNOD_TRY(disk.make_directories(data));
  SYNOD_TRY(member.user.empty() ? Status() : disk.set_owner(data, member.user));
  SYNOD_TRY_ASSIGN(std::string settings, tls_settings(member));
  settings += "dataDir=" + data + "\nmyid=" + std::to_string(member.order.id) + "\n";
  for (const std::string& line : member.order.settings) {
    settings += line + "\n";
  }
  SYNOD_TRY(disk.write_private(member.directory + "/zoo.cfg", &member.user, settings));
  const std::string log = member.directory + "/coordinator.log";
  const json::Value last = read_member_file(disk, member.directory + "/process.json");
  SYNOD_TRY(prepare_member_log(disk, log, member.user, last["private_log"].as_bool()));
  ports::ProcessSpec spec;
  SYNOD_TRY_ASSIGN(spec.cgroups, make_member_cgroup(disk, options_.cgroups, member.order));
  spec.argv = {options_.program, "coordinator", "--config", member.directory + "/zoo.cfg"};
  spec.env = options_.environment;
  spec.env["SYNOD_MEMBERS"] = options_.directory;  // by which `synod leave` finds it
  spec.directory = member.directory;
  spec.user = member.user;
  spec.descriptors = {{1, ports::Descriptor::Kind::append_file, log},
                      {2, ports::Descriptor::Kind::append_file, log}};
  spec.new_session = true;
  spec.barrier = true;
  SYNOD_TRY_ASSIGN(auto child, ports_.processes.spawn(ports_.lane, spec));
  const ports::ProcessId process = child->id();
  SYNOD_TRY(ports::write_file_atomically(
      disk, member.directory + "/process.json",
      json::to_string(json::Value::object({{"pid", process.pid},
                                           {"start_time", process.start_time},
                                           {"boot_id", options_.boot_id},
                                           {"private_log", true},
                                           {"restart", member.order.restart}}))));
  SYNOD_TRY(child->release());
  ports_.lane.log().info("agent", "the ensemble member {} runs as pid {}", member.order.key,
                         process.pid);
  member.child = std::move(child);
  member.process = process;
  member.restart = member.order.restart;
  return {};
}

void Members::watch(Member& member) {
  member.scope.reset();
  member.is_ending = false;
  member.started = ports_.lane.now();
  member.killed_at = member.started + member_load_time_max;
  member.watch = ports_.processes.watch(
      ports_.lane, member.process.value_or(ports::ProcessId()),
      member.scope.wrap([this, &member](const ports::ExitStatus& status) {
        // On a turn of its own, since that may destroy this watch.
        ports_.lane.after(Duration(),
                          member.scope.wrap([this, &member, status] { exited(member, status); }));
      }));
  ports_.lane.after(Duration::seconds(1), member.scope.wrap([this, &member] { probe(member); }));
}

// Any answer will do: a member without a quorum is not to blame.
void Members::probe(Member& member) {
  if (member.process && ports_.lane.now() >= member.killed_at) {
    ports_.lane.log().warning("agent", "the ensemble member {} does not respond and is killed",
                              member.order.key);
    static_cast<void>(ports_.processes.signal(*member.process, ports::signal_kill));
  }
  const auto port =
      ports::parse_host_port("h:" + setting_of(member.order, "metricsProvider.httpPort"), 0);
  http::Request request;
  request.method = "GET";
  request.target = "/health";
  member.probe = client_.request(
      {setting_of(member.order, "metricsProvider.httpHost"), port ? port->port : std::uint16_t{0}},
      std::move(request), {.timeout = member_probe_interval},
      member.scope.wrap([this, &member](const Result<http::Response>& response) {
        if (response && !member.is_ending) {
          member.killed_at = ports_.lane.now() + member_hangs_after;
        }
      }));
  ports_.lane.after(member_probe_interval, member.scope.wrap([this, &member] { probe(member); }));
}

void Members::terminate(Member& member) {
  if (member.process && !std::exchange(member.is_ending, true)) {
    member.killed_at = ports_.lane.now() + member_stop_time_max;
    static_cast<void>(ports_.processes.signal(*member.process, ports::signal_terminate));
  }
}

void Members::exited(Member& member, const ports::ExitStatus& status) {
  member.process.reset();
  member.watch.reset();
  member.child.reset();
  member.probe.reset();
  member.scope.reset();
  remove_group(ports_.disk, options_.cgroups, member_cgroup(member.order));
  if (member.order.removes) {
    return remove(std::string(member.order.key));
  }
  if (stopped_) {
    return;
  }
  if (member.is_ending) {
    return start(member);
  }
  member.error = "it ended with " + ports::to_string(status) + "; see " + member.directory +
                 "/coordinator.log";
  if (ports_.lane.now() - member.started > member_hangs_after) {
    member.backoff.reset();
  }
  start_later(member);
  answer(member);
}

void Members::start_later(Member& member) {
  ports_.lane.log().warning("agent", "the ensemble member {} will be restarted: {}",
                            member.order.key, member.error);
  ports_.lane.after(member.backoff.next(ports_.lane.entropy().next()),
                    member.scope.wrap([this, &member] {
                      if (!stopped_) {
                        start(member);
                      }
                    }));
}

void Members::remove(const std::string& key) {
  const auto member = std::move(members_.extract(key).mapped());
  const std::string removed = member->directory + std::string(removed_suffix);
  Status moved = ports_.disk.rename(member->directory, removed);
  moved = moved ? ports_.disk.sync_directory(options_.directory) : moved;
  removal_.remove({moved ? removed : member->directory});
  ports_.lane.log().info("agent", "the ensemble member {} was deleted, with its data", key);
  handler_.answer(member->framework, {.key = key, .removed = true, .was_here = true});
}

void Members::answer(const Member& member) const {
  handler_.answer(
      member.framework,
      {member.order.key, false,
       member.process && !member.is_ending ? std::optional(member.restart) : std::nullopt,
       member.error});
}

void Members::stop() {
  stopped_ = true;
  for (const auto& [key, member] : members_) {
    terminate(*member);
  }
}

}  // namespace synod::agent
