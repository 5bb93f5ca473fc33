#include "sim/operations/volumes.h"

#include <fmt/format.h>

namespace synod::sim::stored_operations {
namespace {

constexpr char volumes_directory[] = "/work/persistent/synod";
constexpr std::size_t file_size_max = 1 << 20;

Bytes content_of(ports::Disk& disk, const std::string& volume) {
  return ports::read_file(disk, volume + "/writes", file_size_max).value_or(first_origin);
}

// One of the scripts of agent/io/volume_drivers.cc, by its $0.
class VolumeScript final : public ports::StreamHandler {
 public:
  VolumeScript(SimProcess& self, Launch& launch, const Volumes::Listener& listener)
      : self_(self),
        disk_(self.disk()),
        arguments_(launch.spec.argv.begin() + 4, launch.spec.argv.end()),
        pipes_(std::move(launch.pipes)) {
    pipes_.begin()->second->attach(self.main_lane(), *this);
    const std::string& name = launch.spec.argv[3];
    if (name == "volume-list") {
      finish(list());
    } else if (name == "volume-remove") {
      finish(disk_.remove_tree(path(0)));
    } else if (name == "volume-download") {
      slowly([this] { return download(); });
    } else if (name == "volume-commit") {
      listener.commits(path(0).substr(path(0).find('-') + 1));
      slowly([this] { return commit(); });
    } else if (name == "volume-stage") {
      slowly([this] { return stage(); });
    } else if (name == "volume-swap") {
      listener.commits(path(1).substr(path(1).rfind('-') + 1));
      slowly([this] { return swap(); });
    } else if (name == "volume-drop") {
      finish(exists(1) ? disk_.remove_tree(path(1)) : Status());
    } else if (name != "volume-upload") {  // which waits for its input
      listener.found("the script " + name + " is not simulated");
    }
  }

 private:
  void on_bytes(ByteView bytes) override { input_ += bytes; }
  void on_eof() override {
    if (pipes_.contains(0)) {
      slowly([this] { return upload(); });
    }
  }
  void on_closed(const Error& /*reason*/) override {}

  std::string path(std::size_t argument) const { return "/work/" + arguments_.at(argument); }

  bool exists(std::size_t argument) const { return disk_.exists(path(argument)).value_or(false); }

  void slowly(const std::function<Status()>& work) {
    self_.main_lane().after(Duration::millis(self_.world().prng().between(1, 1500)),
                            [this, work] { finish(work()); });
  }

  void finish(const Status& status) {
    self_.main_lane().after(Duration::millis(5),
                            [this, code = status ? 0 : 1] { self_.exit(code); });
  }

  Status list() {
    for (const std::string& name : disk_.list(volumes_directory).value_or({})) {
      if (!name.starts_with('.')) {
        pipes_.at(1)->write("persistent/synod/" + name + std::string(6, '\0'));
      }
    }
    return {};
  }

  Status download() {
    SYNOD_TRY_ASSIGN(const auto names, disk_.list(path(0)));
    pipes_.at(1)->write(content_of(disk_, path(0)));
    return {};
  }

  Status upload() {
    SYNOD_TRY(disk_.make_directories(path(0)));
    return ports::write_file_atomically(disk_, path(0) + "/writes", input_);
  }

  Status commit() {
    SYNOD_TRY(
        disk_.exists(path(1)).value_or(false)
            ? ports::write_file_atomically(disk_, path(1) + "/writes", content_of(disk_, path(0)))
            : disk_.rename(path(0), path(1)));
    return disk_.sync_directory(volumes_directory);
  }

  Status stage() {
    SYNOD_TRY(exists(1) ? Status() : disk_.rename(path(2), path(1)));
    return disk_.sync_directory(volumes_directory);
  }

  Status swap() {
    if (exists(1) && exists(0)) {
      SYNOD_TRY(exists(2) ? disk_.remove_tree(path(0)) : disk_.rename(path(0), path(2)));
    }
    SYNOD_TRY(exists(1) || !exists(0) ? disk_.rename(path(1), path(0)) : Status());
    if (exists(2)) {
      pipes_.at(1)->write("kept\n");
    }
    return disk_.sync_directory(volumes_directory);
  }

  SimProcess& self_;
  ports::Disk& disk_;
  const std::vector<std::string> arguments_;
  std::map<int, std::unique_ptr<ports::Stream>> pipes_;
  Bytes input_;
};

}  // namespace

Volumes::Volumes(World& world, Listener listener) : listener_(std::move(listener)) {
  world.programs().add(writer_program, "", [this](SimProcess& self, Launch& launch) {
    start_writer(self, launch.spec.env["MESOS_SANDBOX"]);
    return std::make_shared<Launch>(std::move(launch));
  });
  world.programs().add("sh", "-c", [this](SimProcess& self, Launch& launch) -> Program {
    if (self.argv.size() >= 4 && self.argv[3].starts_with("volume-")) {
      return std::make_shared<VolumeScript>(self, launch, listener_);
    }
    const Script script = self.world().programs().script(self.argv).value_or(Script());
    self.main_lane().after(script.runs, [&self, script] { self.exit(script.code); });
    return std::make_shared<Launch>(std::move(launch));
  });
}

void Volumes::start_writer(SimProcess& self, const std::string& sandbox) {
  const auto volume = ports::read_file(self.disk(), sandbox + "/data", file_size_max);
  if (!volume) {
    return;  // of an app without one
  }
  const std::string& task = self.env["MESOS_TASK_ID"];
  const std::string instance = task.substr(0, task.rfind('.'));
  listener_.starts(instance);
  const Bytes content = content_of(self.disk(), *volume);
  origins_[instance] = content.substr(0, content.find('\n') + 1);
  History& history = histories_[instance + origins_[instance]];
  if (!content.starts_with(history.acknowledged)) {
    listener_.found(
        fmt::format("V1: {} on {} lacks acknowledged writes", task, self.machine().name()));
  }
  if (history.writer != nullptr && history.writer->alive()) {
    listener_.found("V2: " + instance + " has two writers");
  }
  history.writer = &self;
  write(self, *volume + "/writes", history, content);
}

void Volumes::write(SimProcess& self, const std::string& file, History& history, Bytes content) {
  content += std::to_string(++writes_) + "\n";
  if (!ports::write_file_atomically(self.disk(), file, content)) {
    return self.exit(1);
  }
  // A loss of power during the flush takes the next turn with it.
  self.main_lane().after(Duration(), [&history, content] { history.acknowledged = content; });
  self.main_lane().after(Duration::millis(400),
                         [=, this, &self, &history] { write(self, file, history, content); });
}

}  // namespace synod::sim::stored_operations
