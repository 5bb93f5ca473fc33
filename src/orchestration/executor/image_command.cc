#include "orchestration/executor/image_command.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "orchestration/mesos/task_setup.h"
#include "platform/json/value.h"

namespace synod::executor {

namespace {

// The paths are the agent's and plain. The variable lets newer mount(8)s take long options.
constexpr char create_script[] =
    "{ [ ! -e userns ] || . ./userns; } && "
    "{ [ ! -e layer ] || . ./layer; } && LIBMOUNT_FORCE_MOUNT2=always "
    "mount -t overlay overlay -o \"lowerdir=$0,upperdir=upper,workdir=work\" rootfs && "
    "{ [ ! -e prepare ] || . ./prepare; } && exec \"$@\"";

constexpr char terminal_socket[] = "terminal";  // in the bundle

// The runtime's own log, a JSON object a line: the last error in it.
std::string error_in(const std::string& log) {
  std::string error;
  for (std::size_t begin = 0; begin < log.size();) {
    const std::size_t end = std::min(log.find('\n', begin), log.size());
    const auto line = json::parse(std::string_view(log).substr(begin, end - begin));
    if (line && (*line)["level"].as_string() == "error") {
      error = (*line)["msg"].as_string();
    }
    begin = end + 1;
  }
  return error;
}

}  // namespace

ImageCommand::ImageCommand(ImageCommandOptions options, Output& output,
                           std::map<std::string, std::string> environment, ports::Lane& lane,
                           ports::Disk& disk, ports::Processes& processes,
                           ImageCommandHandler handler)
    : options_(std::move(options)),
      output_(output),
      environment_(std::move(environment)),
      lane_(lane),
      disk_(disk),
      processes_(processes),
      handler_(std::move(handler)) {}

std::string volume_warning(const ImageCommandOptions& options) {
  return options.unmounted_volumes.empty()
             ? ""
             : "synod: warning: data in the image's VOLUME " + options.unmounted_volumes +
                   " is deleted when this task ends; mount a volume there to keep it";
}

void ImageCommand::start() {
  if (const std::string warning = volume_warning(options_); !warning.empty()) {
    output_.complain(warning);
  }
  // What others mount later is seen, what is mounted here is not.
  std::vector<std::string> argv({"unshare", "--mount", "--propagation=slave", "/bin/sh", "-c",
                                 create_script, options_.image_root, options_.runtime,
                                 "--root=state", "--log=runtime.log", "--log-format=json", "create",
                                 "--bundle=.", "--pid-file=pid"});
  if (output_.wants_terminal()) {
    auto socket = options_.listen_for_terminal(options_.bundle, terminal_socket);
    if (!socket) {
      lane_.after(Duration(), scope_.wrap([this, why = socket.error().message] { fail(why); }));
      return;
    }
    terminal_ = std::move(*socket);
    argv.push_back(std::string("--console-socket=") + terminal_socket);
  }
  argv.push_back(options_.container);
  run(std::move(argv), Output::descriptors(), [this] { created(); });
  open_host();
}

void ImageCommand::start_again(const std::string& address) {
  environment_["SYNOD_FORMER_ADDRESS"] = address;
  for (const char* name : {"pid", "address", "runtime.log", terminal_socket}) {
    static_cast<void>(disk_.remove(options_.bundle + "/" + name).has_value());
  }
  run({options_.runtime, "--root=state", "delete", "--force", options_.container},
      Output::descriptors(), [this] { start(); });
}

// Only to save time: if it fails, `connect` tries again and says why.
void ImageCommand::open_host() {
  if (!disk_.exists(options_.bundle + "/open_host").value_or(false)) {
    return;
  }
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "open_host"};
  spec.env = environment_;
  spec.directory = options_.bundle;
  if (const auto child = processes_.spawn(lane_, spec); child) {
    opening_watch_ = processes_.watch(lane_, (*child)->id(), [](const ports::ExitStatus&) {});
  }
}

void ImageCommand::run(std::vector<std::string> argv, std::vector<ports::Descriptor> descriptors,
                       std::function<void()> then) {
  const std::string name = argv.front();
  ports::ProcessSpec spec;
  spec.argv = std::move(argv);
  spec.env = environment_;
  spec.directory = options_.bundle;
  spec.descriptors = std::move(descriptors);
  auto child = processes_.spawn(lane_, spec);
  if (!child) {
    lane_.after(Duration(), scope_.wrap([this, why = child.error().message] { fail(why); }));
    return;
  }
  runtime_ = std::move(*child);
  output_.take(*runtime_);
  runtime_watch_ = processes_.watch(
      lane_, runtime_->id(),
      scope_.wrap([this, name, then = std::move(then)](const ports::ExitStatus& status) {
        status.code == 0 ? then() : fail(name + ": " + to_string(status));
      }));
}

void ImageCommand::created() {
  const auto process = process_in(disk_, processes_, options_.bundle + "/pid");
  if (!process) {
    return fail("the runtime left no process");
  }
  if (terminal_ != nullptr) {
    auto terminal = terminal_->receive();
    if (!terminal) {
      return fail(terminal.error().message);
    }
    output_.take_terminal(std::move(*terminal));
  }
  watch_ = processes_.watch(lane_, *process, scope_.wrap([this](const ports::ExitStatus& status) {
    options_.is_held = false;
    running_ ? handler_.exited(status) : static_cast<void>(ended_early_ = status);
  }));
  if (!options_.connects) {
    return ready(*process);
  }
  using Kind = ports::Descriptor::Kind;
  run({"/bin/sh", "connect", std::to_string(process->pid)},
      {{1, Kind::append_file, options_.bundle + "/address"},
       {2, Kind::append_file, options_.bundle + "/connect.log"}},
      [this, id = *process] { connected(id); });
}

void ImageCommand::connected(ports::ProcessId process) {
  auto address = ports::read_file(disk_, options_.bundle + "/address", 64);
  if (!address) {
    return fail(address.error().message);
  }
  address->erase(std::min(address->find('\n'), address->size()));
  if (const Status opened = handler_.connected(*address); !opened) {
    return fail(opened.error().message);
  }
  ready(process);
}

void ImageCommand::ready(ports::ProcessId process) {
  if (!handler_.ready) {
    return start_it(process);
  }
  handler_.ready(scope_.wrap([this, process] { start_it(process); }));
}

// It ends a while after its command, or if no session comes to run that.
void ImageCommand::hold(Instant until) {
  constexpr Duration patience = Duration::seconds(10);
  const std::string pid_path = options_.bundle + "/main.pid";
  if (process_in(disk_, processes_, pid_path)) {
    until = lane_.now() + patience;
  } else if (disk_.exists(pid_path).value_or(false)) {
    until = std::min(until, lane_.now() + patience);  // it may have run between two looks
  }
  if (!options_.is_held) {
    return;  // it was stopped
  }
  if (lane_.now() < until) {
    lane_.after(Duration::millis(500), scope_.wrap([this, until] { hold(until); }));
  } else {
    watch_.reset();
    handler_.exited({.code = std::nullopt, .signal = ports::signal_kill});
  }
}

void ImageCommand::start_it(ports::ProcessId process) {
  if (options_.is_held) {
    running_ = true;
    hold(lane_.now() + Duration::seconds(120));
    return handler_.running(process);
  }
  run({options_.runtime, "--root=state", "--log=runtime.log", "--log-format=json", "start",
       options_.container},
      Output::descriptors(), [this, id = process] {
        running_ = true;
        handler_.running(id);
        if (ended_early_) {
          handler_.exited(*ended_early_);
        }
      });
}

void ImageCommand::fail(const std::string& otherwise) {
  const auto log = ports::read_file(disk_, options_.bundle + "/runtime.log", 1 << 20);
  std::string error = log ? error_in(*log) : "";
  if (const auto words = ports::read_file(disk_, options_.bundle + "/connect.log", 1 << 16);
      error.empty() && words && !words->empty()) {
    error = "its network: " + words->substr(0, words->find_last_not_of('\n') + 1);
  }
  handler_.failed(error.empty() ? otherwise : error);
}

Result<ports::ProcessId> process_in(ports::Disk& disk, ports::Processes& processes,
                                    const std::string& pid_path) {
  SYNOD_TRY_ASSIGN(const Bytes text, ports::read_file(disk, pid_path, 32));
  std::int64_t pid = 0;
  std::from_chars(text.data(), text.data() + text.size(), pid);
  return processes.find(pid);
}

int signal_from(const std::string& text) {
  return mesos::signal_number(text).value_or(ports::signal_terminate);
}

}  // namespace synod::executor
