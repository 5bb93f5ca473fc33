// The part of OperatorApi that runs commands beside tasks and talks with what runs.
#include <algorithm>
#include <set>

#include "orchestration/agent/disk/disk_guard.h"
#include "orchestration/agent/io/session.h"
#include "orchestration/agent/io/session_input.h"
#include "orchestration/agent/model/convert.h"
#include "orchestration/agent/operator_parts.h"
#include "orchestration/agent/os/kernel_file.h"
#include "orchestration/agent/runner/limits.h"
#include "orchestration/containerizer/debugging/command_cgroup.h"
#include "orchestration/containerizer/images/reference.h"
#include "orchestration/containerizer/paths.h"
#include "orchestration/containerizer/session.h"
#include "orchestration/containerizer/userns/setup.h"
#include "orchestration/content/object.h"

namespace synod::agent {

namespace {

namespace v1 = ::mesos::v1;
using OperatorResponse = v1::agent::Response;

// The first command makes it, and it is swept with its task. Files that commands have left in a
// tmpfs still count there, so the limit grows, up to twice, to admit the one that deletes them.
Status make_command_cgroup(ports::Disk& disk, const containerizer::Cgroups& cgroups,
                           const std::string& container, containerizer::CgroupLimits limits) {
  const auto plan = containerizer::plan_command_cgroup(cgroups, container, limits);
  if (plan.directories.empty()) {
    return {};
  }
  if (const auto usage = read_kernel_file(disk, plan.directories.back() + "/memory.stat")) {
    const std::size_t at = usage->find("\nshmem ");
    const std::uint64_t needed =
        containerizer::memory_bytes_min +
        (at == Bytes::npos ? 0 : std::strtoull(usage->c_str() + at + 7, nullptr, 10));
    if (limits.memory_bytes_max == 0 || needed <= limits.memory_bytes_max) {
      return {};
    }
    limits.memory_bytes_max = std::min(needed, 2 * limits.memory_bytes_max);
    for (const auto& write :
         containerizer::plan_command_cgroup(cgroups, container, limits).writes) {
      static_cast<void>(write_kernel_file(disk, write));  // the former limit stays
    }
    return {};
  }
  SYNOD_TRY(disk.make_passing_directories(plan.directories.back()));
  for (const containerizer::FileWrite& write : plan.writes) {
    if (const Status written = write_kernel_file(disk, write); !written) {
      return disk.remove(plan.directories.back()).and_then([&] { return written; });
    }
  }
  return {};
}

// Ended sessions whose end may still be asked for.
constexpr std::size_t ended_sessions_max = 200;

std::string session_name(const v1::ContainerID& id) {
  return id.parent().value() + "." + id.value();
}

std::optional<std::string> session_id_error(const v1::ContainerID& id) {
  const auto is_plain = [](const std::string& value) {
    return !value.empty() && value.size() <= limits::id_size_bytes_max &&
           value.find_first_of("./ ") == std::string::npos;
  };
  if (!id.has_parent() || !is_plain(id.value()) || !is_plain(id.parent().value())) {
    return "'container_id' needs a 'value' and a 'parent', the task's container, both without "
           "dots, slashes and spaces";
  }
  if (id.parent().has_parent()) {
    return "a container nested deeper than in a task's is not supported by this agent";
  }
  return std::nullopt;
}

// Of what ContainerInfo may say only the terminal means something beside a task.
std::optional<std::string> session_container_error(const v1::ContainerInfo& container) {
  v1::ContainerInfo rest = container;
  rest.clear_type();
  rest.clear_tty_info();
  if (rest.ByteSizeLong() > 0 || container.type() != v1::ContainerInfo::MESOS) {
    return "of 'container' only 'tty_info' is supported by this agent, with type MESOS";
  }
  return std::nullopt;
}

// Of a running process, as the kernel keeps it.
std::map<std::string, std::string> read_environment(ports::Disk& disk, std::int64_t pid) {
  std::map<std::string, std::string> environment;
  const auto file = disk.open("/proc/" + std::to_string(pid) + "/environ", ports::OpenMode::read);
  const auto text = file ? (*file)->read_at(0, 4 << 20) : Result<Bytes>(Bytes());
  std::size_t begin = 0;
  while (text && begin < text->size()) {
    const std::size_t end = std::min(text->find('\0', begin), text->size());
    const std::string assignment = text->substr(begin, end - begin);
    if (const std::size_t equals = assignment.find('='); equals != std::string::npos) {
      environment[assignment.substr(0, equals)] = assignment.substr(equals + 1);
    }
    begin = end + 1;
  }
  return environment;
}

// The kernel shows none while the process is in exec. The search is slower, but waits for that.
std::map<std::string, std::string> environment_of(ports::Disk& disk, ports::Processes& processes,
                                                  std::int64_t pid, const std::string& container) {
  auto environment = read_environment(disk, pid);
  if (environment.empty()) {
    for (auto& one : processes.find_by_environment(containerizer::container_variable, container)) {
      if (one.id.pid == pid) {
        return std::move(one.env);
      }
    }
  }
  return environment;
}

// As wait(2) has it.
std::optional<int> wait_number(std::optional<int> code, std::optional<int> signal) {
  return code ? std::optional<int>(*code << 8) : signal;
}

OperatorResponse wait_response(bool nested, std::optional<int> status) {
  OperatorResponse response;
  response.set_type(nested ? OperatorResponse::WAIT_NESTED_CONTAINER
                           : OperatorResponse::WAIT_CONTAINER);
  if (nested) {
    response.mutable_wait_nested_container();
  } else {
    response.mutable_wait_container();
  }
  if (status && nested) {
    response.mutable_wait_nested_container()->set_exit_status(*status);
  } else if (status) {
    response.mutable_wait_container()->set_exit_status(*status);
  }
  return response;
}

// A forwarded connection is a process outside its container's limits. `name`: of the new session.
bool has_room_to_forward(const core::Core& core,
                         const std::map<std::string, std::unique_ptr<Session>>& sessions,
                         const std::string& name) {
  constexpr int sessions_max = 256;
  if (sessions.size() < sessions_max) {
    return true;
  }
  std::map<std::string, std::string> namespaces;  // by container
  for (const auto& [key, executor] : core.executors()) {
    namespaces[to_string(executor.container)] =
        access::top_of(access::walls_from(executor.spec.walls).value_or({}).place);
  }
  const auto of = [&namespaces](const std::string& session) {
    return namespaces[session.substr(0, session.find('.'))];
  };
  return std::ranges::count_if(sessions, [&](const auto& one) {
           return !one.second->is_over() && of(one.first) == of(name);
         }) < sessions_max;
}

}  // namespace

const core::Executor* OperatorApi::executor_of(const std::string& container) const {
  for (const auto& [key, executor] : node_.core_->executors()) {
    if (to_string(executor.container) == container) {
      return &executor;
    }
  }
  return nullptr;
}

// The task's command where it is known, else the executor. Root reads its environment and enters
// its mounts, so a pid that a framework's own executor reports does not count.
std::int64_t OperatorApi::process_of(const core::Executor& executor) const {
  for (const auto& [key, task] : node_.core_->tasks()) {
    if (executor.spec.kind == core::ExecutorKind::command && task.container == executor.container &&
        task.process != 0 && !is_terminal(task.state)) {
      return task.process;
    }
  }
  return executor.process ? executor.process->pid : 0;
}

void OperatorApi::launch_session(const Call& call, Caller caller) {
  const auto& launch = call.launch_nested_container_session();
  if (const auto error = session_id_error(launch.container_id())) {
    return caller.say(400, *error);
  }
  if (const auto error =
          launch.has_container() ? session_container_error(launch.container()) : std::nullopt) {
    return caller.say(400, *error);
  }
  const core::Executor* executor = executor_of(launch.container_id().parent().value());
  const std::int64_t pid = executor == nullptr ? 0 : process_of(*executor);
  if (pid == 0) {
    return caller.say(
        404, "No container " + launch.container_id().parent().value() + " runs on this agent");
  }
  if (launch.command().value() == containerizer::debug_command && caller.debug_image.empty()) {
    return launch_with_image(call, std::move(caller),
                             PeerImages::namespace_of(executor->spec.walls));
  }
  struct Kept {
    Call call;
    Caller caller;
  };
  // Only in a user namespace are all users the team's own.
  const std::string needed_file =
      caller.is_held_to_task && !launch.command().user().empty()
          ? containerizer::bundle_directory(node_.options_.work_dir,
                                            to_string(executor->container)) +
                containerizer::userns_file
          : "";
  auto kept = std::make_shared<Kept>(Kept{call, std::move(caller)});  // tasks are copyable
  auto back = scope_.wrap([this, kept](bool is_allowed, const Status& has_cgroup,
                                       const std::map<std::string, std::string>& environment) {
    if (!has_cgroup) {
      return kept->caller.say(500, "The command has no cgroup: " + has_cgroup.error().message);
    }
    if (!is_allowed) {
      return kept->caller.say(403,
                              "LAUNCH_NESTED_CONTAINER_SESSION is denied: a command beside a "
                              "task runs as the task's user");
    }
    spawn_session(kept->call, std::move(kept->caller), environment);
  });
  const containerizer::Options& options = node_.launcher_->options();
  const auto limits = limits_of(options, *node_.core_, *executor);
  node_.ports_.files_lane.post([lane = &node_.ports_.lane, disk = &node_.ports_.disk,
                                processes = &node_.ports_.processes,
                                container = to_string(executor->container), pid, needed_file,
                                cgroups = options.cgroups, limits, back] {
    const bool is_allowed = needed_file.empty() || disk->exists(needed_file).value_or(false);
    lane->post([back, is_allowed,
                has_cgroup = make_command_cgroup(*disk, cgroups, container, limits),
                environment = environment_of(*disk, *processes, pid, container)]() mutable {
      back(is_allowed, has_cgroup, environment);
    });
  });
}

void OperatorApi::launch_with_image(const Call& call, Caller caller,
                                    const std::string& name_space) {
  const auto& words = call.launch_nested_container_session().command().arguments();
  const auto image = containerizer::parse_reference(words.size() > 1 ? words[1] : "",
                                                    node_.launcher_->options().default_registry);
  // A file or an upload would be read without the limits of the caller's namespace.
  if (!image || !image->file.empty() || image->host == content::store_host) {
    return caller.say(400, "a debug container needs an image of a registry");
  }
  const std::string holder = "debug-" + std::to_string(++talks_made_);
  caller.image_hold = {
      nullptr, scope_.wrap([this, holder](std::nullptr_t) { node_.images_->release(holder); })};
  node_.images_->provide(
      {*image, false, ""}, holder,
      scope_.wrap([this, call, kept = std::make_shared<Caller>(std::move(caller))](
                      const Result<Images::Provided>& provided) {
        if (!provided) {
          return kept->say(400, provided.error().message);
        }
        kept->debug_image =
            containerizer::image_root_from_bundle(provided->image.id, provided->image.layers);
        launch_session(call, std::move(*kept));
      }),
      "", name_space);
}

// LAUNCH_CONTAINER and its older form: the same without anybody who follows it.
void OperatorApi::launch_beside(const Call& call, Caller caller) {
  Call session;
  auto& launch = *session.mutable_launch_nested_container_session();
  const auto fill = [&launch](const auto& from) {
    *launch.mutable_container_id() = from.container_id();
    *launch.mutable_command() = from.command();
    if (from.has_container()) {
      *launch.mutable_container() = from.container();
    }
  };
  const auto& wish = call.launch_container();
  if (call.type() == Call::LAUNCH_NESTED_CONTAINER) {
    fill(call.launch_nested_container());
  } else {
    fill(wish);
  }
  if (!launch.container_id().has_parent()) {
    return caller.say(400, "a standalone container is not supported by this agent: launch a task");
  }
  if (wish.resources_size() > 0 || wish.limits_size() > 0) {
    return caller.say(400, "'resources' and 'limits' are those of the task beside it");
  }
  caller.is_answered_at_once = true;
  launch_session(session, std::move(caller));
}

Result<ports::ProcessSpec> OperatorApi::plan_of(
    const Call& call, const Caller& caller,
    const std::map<std::string, std::string>& environment) const {
  const auto& launch = call.launch_nested_container_session();
  const core::Executor* executor = executor_of(launch.container_id().parent().value());
  if (executor == nullptr) {
    return Error{ErrorCode::not_found, "the task has just exited"};
  }
  const core::ExecutorKey& key = executor->spec.key;
  v1::FrameworkInfo framework;
  if (const auto it = node_.core_->frameworks().find(key.framework);
      it != node_.core_->frameworks().end()) {
    framework.ParsePartialFromString(it->second.info);
  }
  v1::ExecutorInfo info;
  info.ParsePartialFromString(executor->spec.info);
  std::vector<v1::TaskInfo> tasks;
  for (const auto& [name, task] : node_.core_->tasks()) {
    if (task.container == executor->container) {
      tasks.emplace_back().ParsePartialFromString(task.spec.info);
    }
  }
  const containerizer::Request request{
      sandbox_key(node_.core_->agent_id(), executor->spec, executor->container),
      executor->spec.kind == core::ExecutorKind::command ? containerizer::RunKind::command
                                                         : containerizer::RunKind::custom,
      framework,
      info,
      tasks,
      executor->spec.walls};
  std::optional<ports::TerminalSize> terminal;
  if (launch.container().has_tty_info()) {
    const auto& size = launch.container().tty_info().window_size();
    terminal = ports::TerminalSize{static_cast<std::uint16_t>(size.rows()),
                                   static_cast<std::uint16_t>(size.columns())};
  }
  auto spec =
      containerizer::plan_session(node_.launcher_->options(), request,
                                  {session_name(launch.container_id()), launch.command(), terminal,
                                   environment, process_of(*executor), caller.debug_image});
  if (spec) {
    node_.disk_guard_->limit_session(executor->spec.walls, *spec);
  }
  return spec;
}

void OperatorApi::spawn_session(const Call& call, Caller caller,
                                const std::map<std::string, std::string>& environment) {
  const std::string name = session_name(call.launch_nested_container_session().container_id());
  if (sessions_.contains(name)) {
    return caller.say(409, "There is a container " + name + " already");
  }
  if (call.launch_nested_container_session().command().value() == containerizer::connect_command &&
      !has_room_to_forward(*node_.core_, sessions_, name)) {
    return caller.say(429, "The namespace has 256 sessions and forwarded connections on this node");
  }
  const auto spec = plan_of(call, caller, environment);
  if (!spec) {
    return caller.say(spec.error().code == ErrorCode::not_found ? 404 : 400, spec.error().message);
  }
  if (!caller.responder.is_open()) {
    return;  // nobody would hear of it
  }
  struct Kept {
    std::unique_ptr<Session> session;
    Caller caller;
  };
  // Shared with the callback, which must be copyable, and alive until it has been called.
  auto kept = std::make_shared<Kept>(
      Kept{std::make_unique<Session>(LauncherPorts{node_.ports_.lane, node_.ports_.files_lane,
                                                   node_.ports_.disk, node_.ports_.processes},
                                     name),
           std::move(caller)});
  const std::string command = call.launch_nested_container_session().command().value();
  Session& session = *kept->session;
  session.start(*spec, scope_.wrap([this, kept, name, command](const Status& started) {
    if (!started) {
      return kept->caller.say(400, started.error().message);
    }
    if (sessions_.contains(name)) {  // asked for twice at once
      return kept->caller.say(409, "There is a container " + name + " already");
    }
    node_.ports_.lane.log().info("agent", "an operator runs {} beside container {}", command,
                                 name.substr(0, name.find('.')));
    if (kept->caller.is_answered_at_once) {
      kept->session->stay();
      kept->caller.say(200, "");
    } else {
      kept->session->add_output(std::make_unique<ProcessOutput>(
          node_.ports_.lane,
          kept->caller.responder.stream(ProcessOutput::head(kept->caller.encoding)),
          kept->caller.encoding));
    }
    kept->session->when_over([hold = std::move(kept->caller.image_hold)] {});
    sessions_[name] = std::move(kept->session);
    order_.push_back(name);
    forget_old_sessions();
  }));
}

void OperatorApi::forget_old_sessions() {
  auto ended = static_cast<std::size_t>(std::count_if(
      sessions_.begin(), sessions_.end(), [](const auto& one) { return one.second->is_over(); }));
  std::erase_if(order_, [&](const std::string& name) {
    const auto it = sessions_.find(name);
    if (it == sessions_.end()) {
      return true;
    }
    if (ended <= ended_sessions_max || !it->second->is_over()) {
      return false;
    }
    --ended;
    sessions_.erase(it);
    return true;
  });
}

void OperatorApi::attach_output(const Call& call, Caller caller) {
  const v1::ContainerID& id = call.attach_container_output().container_id();
  const auto stream_to = [&] {
    return std::make_unique<ProcessOutput>(
        node_.ports_.lane, caller.responder.stream(ProcessOutput::head(caller.encoding)),
        caller.encoding);
  };
  if (id.has_parent()) {
    const auto it = sessions_.find(session_name(id));
    if (it == sessions_.end() || it->second->is_over()) {
      return caller.say(404, "No container " + session_name(id) + " runs on this agent");
    }
    return it->second->add_output(stream_to());
  }
  const core::Executor* executor = executor_of(id.value());
  if (executor == nullptr) {
    return caller.say(404, "No container " + id.value() + " runs on this agent");
  }
  const std::string sandbox = containerizer::sandbox_directory(
      node_.options_.work_dir,
      sandbox_key(node_.core_->agent_id(), executor->spec, executor->container));
  const std::uint64_t number = ++talks_made_;
  roots_[id.value()].tails[number] = std::make_unique<OutputTail>(
      LauncherPorts{node_.ports_.lane, node_.ports_.files_lane, node_.ports_.disk,
                    node_.ports_.processes},
      sandbox, stream_to(), [this, container = id.value(), number] {
        node_.ports_.lane.after(Duration(), scope_.wrap([this, container, number] {
          const auto root = roots_.find(container);
          if (root != roots_.end() && root->second.tails.erase(number) > 0 &&
              root->second.tails.empty() && root->second.waiting.empty()) {
            roots_.erase(root);
          }
        }));
      });
}

void OperatorApi::attach_input(const http::Request& request, http::Responder responder) {
  Caller caller{std::move(responder)};
  if (const auto why = judge(request, access::Right::enter)) {
    return caller.say(403, "ATTACH_CONTAINER_INPUT is denied: " + *why);
  }
  const std::string* type = request.headers.find("Message-Content-Type");
  const auto encoding = type == nullptr ? std::nullopt : mesos::encoding_of(*type);
  if (!encoding) {
    return caller.say(type == nullptr ? 400 : 415,
                      std::string("Expecting 'Message-Content-Type' of ") + mesos::json_type +
                          " or " + mesos::protobuf_type);
  }
  const auto held = held_to(request);
  const auto find = [this, held,
                     pass = request.pass](const v1::ContainerID& id) -> SessionInput::Found {
    const std::string& of_task = id.has_parent() ? id.parent().value() : id.value();
    if (held && !is_at(*held, of_task)) {
      return {nullptr, 404, "No such container runs beside this task"};
    }
    if (auto why = node_.fence(pass).why_not(access::Action::attach_containers_input, of_task)) {
      return {nullptr, 403, "ATTACH_CONTAINER_INPUT is denied: " + *why};
    }
    if (!id.has_parent()) {
      return executor_of(id.value()) == nullptr
                 ? SessionInput::Found{nullptr, 404, "No such container runs on this agent"}
                 : SessionInput::Found{nullptr, 400, "A task reads no input"};
    }
    const auto it = sessions_.find(session_name(id));
    return it == sessions_.end() || it->second->is_over()
               ? SessionInput::Found{nullptr, 404, "No such container runs on this agent"}
               : SessionInput::Found{it->second.get(), 0, ""};
  };
  const std::uint64_t number = ++talks_made_;
  inputs_[number] =
      std::make_unique<SessionInput>(std::move(caller.responder), *encoding, find, [this, number] {
        node_.ports_.lane.after(Duration(), scope_.wrap([this, number] { inputs_.erase(number); }));
      });
}

void OperatorApi::wait(const v1::ContainerID& id, bool nested, Caller caller) {
  if (!id.has_parent()) {
    if (executor_of(id.value()) == nullptr) {
      return caller.say(404, "No container " + id.value() + " runs on this agent");
    }
    roots_[id.value()].waiting.emplace_back(nested, std::move(caller));
    return;
  }
  const auto it = sessions_.find(session_name(id));
  if (it == sessions_.end()) {
    return caller.say(404, "No container " + session_name(id) + " is known to this agent");
  }
  Session& session = *it->second;
  auto shared = std::make_shared<Caller>(std::move(caller));  // callbacks are copyable
  session.when_over([&session, nested, shared] {
    shared->answer(
        wait_response(nested, wait_number(session.status().code, session.status().signal)));
  });
}

void OperatorApi::container_gone(const core::ContainerGone& gone) {
  // Those outside its cgroup, such as a connection that is forwarded to a port of the node.
  const std::string prefix = to_string(gone.container) + ".";
  for (auto it = sessions_.lower_bound(prefix);
       it != sessions_.end() && it->first.starts_with(prefix); ++it) {
    it->second->end_soon();
  }
  const auto root = roots_.find(to_string(gone.container));
  if (root == roots_.end()) {
    return;
  }
  for (auto& [number, tail] : root->second.tails) {
    tail->finish();
  }
  const core::WaitStatus status = gone.exit ? gone.exit->status : gone.status;
  for (auto& [nested, caller] : std::exchange(root->second.waiting, {})) {
    caller.answer(wait_response(nested, wait_number(status.code, status.signal)));
  }
  if (root->second.tails.empty()) {
    roots_.erase(root);
  }
}

void OperatorApi::kill(const v1::ContainerID& id, int signal, Caller caller) {
  if (!id.has_parent()) {
    return caller.say(400,
                      "A task's own container is killed by its framework, or by POST "
                      "/synod/v1/kill to the leading master");
  }
  const auto it = sessions_.find(session_name(id));
  if (it == sessions_.end()) {
    return caller.say(404, "No container " + session_name(id) + " is known to this agent");
  }
  it->second->signal(signal);
  caller.say(200, "");
}

void OperatorApi::remove(const v1::ContainerID& id, Caller caller) {
  const auto it = sessions_.find(session_name(id));
  if (!id.has_parent() || it == sessions_.end()) {
    return caller.say(404, "No such nested container is known to this agent");
  }
  if (!it->second->is_over()) {
    return caller.say(409, "The container is still running: KILL_NESTED_CONTAINER first");
  }
  sessions_.erase(it);
  caller.say(200, "");
}

void OperatorApi::prune_images(const Call& call, Caller caller) {
  std::set<std::string> kept;
  for (const v1::Image& image : call.prune_images().excluded_images()) {
    const auto name = containerizer::parse_reference(image.docker().name(),
                                                     node_.launcher_->options().default_registry);
    if (!name) {
      return caller.say(400, name.error().message);
    }
    kept.insert(name->name);
  }
  node_.images_->prune(kept);
  caller.say(200, "");
}

}  // namespace synod::agent
