#include "orchestration/agent/runner/networks.h"

#include <utility>

#include "orchestration/containerizer/network.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

// Of ended containers, in one command line.
constexpr std::size_t released_at_once_max = 50;
// Firewalls remove others' rules when they start or reload, and announce it to nobody.
constexpr Duration repair_interval = Duration::seconds(10);

Result<std::set<std::string>> with_recorded(ports::Disk& disk, const std::string& directory,
                                            std::set<std::string> groups) {
  const std::string records = directory + "/" + containerizer::group_networks_directory;
  SYNOD_TRY(disk.make_passing_directories(records));
  SYNOD_TRY_ASSIGN(const auto names, disk.list(records));
  groups.insert(names.begin(), names.end());
  return groups;
}

}  // namespace

Networks::Networks(const LauncherPorts& ports, NetworksOptions options)
    : ports_(ports), options_(std::move(options)) {}

Networks::~Networks() = default;

void Networks::start(std::set<std::string> groups, std::set<std::string> running) {
  if (!options_.is_possible) {
    return decide("images cannot be run");
  }
  auto back =
      scope_.wrap([this, running = std::move(running)](const Result<std::set<std::string>>& made) {
        if (!made) {
          return decide(made.error().message);
        }
        for (const std::string& group : *made) {
          if (!running.contains(group)) {
            gone_.push_back(group);
          }
        }
        is_open_ = true;
        run_trial();
      });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = options_.directory, groups = std::move(groups)] {
        return with_recorded(*disk, directory, groups);
      },
      back);
}

void Networks::run_trial() {
  // What follows an `exit` of the first would not run.
  const std::string script =
      "(" + containerizer::disconnect_script({}) + ")\n" + containerizer::network_trial_script();
  run(script, [this](const ProgramEnd& end) {
    warning_ = end.output.substr(0, end.output.find('\n'));
    decide(end.well() ? "" : last_words(end.errors));
  });
}

void Networks::run(const std::string& script, std::function<void(const ProgramEnd&)> then) {
  ports::ProcessSpec spec;
  spec.argv = {"/bin/sh", "-c", script};
  spec.env = options_.environment;
  spec.directory = options_.directory;
  program_ = std::make_unique<Program>(ports_, std::move(spec),
                                       [this, then = std::move(then)](const ProgramEnd& end) {
                                         const auto over = std::move(program_);
                                         then(end);
                                         go_on();
                                       });
}

void Networks::decide(const std::string& why_not) {
  decided_ = true;
  why_not_ = why_not;
  ports_.lane.log().info("agent", "networks of containers: {}", in_words());
  for (const auto& answer : std::exchange(waiting_, {})) {
    answer(why_not_);
  }
  repair_later();
}

void Networks::repair_later() {
  if (why_not_.empty() && !std::exchange(is_repair_planned_, true)) {
    ports_.lane.after(repair_interval, scope_.wrap([this] {
      is_repair_due_ = true;
      go_on();
    }));
  }
}

std::string Networks::in_words() const {
  if (!decided_) {
    return "";
  }
  if (!why_not_.empty()) {
    return "host and none; bridge is not possible: " + why_not_;
  }
  return "host, none and bridge" + (warning_.empty() ? "" : "; " + warning_);
}

void Networks::ask(std::function<void(const std::string&)> answer) {
  was_asked_ = true;
  if (!decided_) {
    waiting_.push_back(std::move(answer));
    return;
  }
  // The trial may have been killed, or what it missed may have been installed since.
  if (!why_not_.empty() && is_open_) {
    waiting_.push_back(std::move(answer));
    return go_on();
  }
  repair_later();
  ports_.lane.after(Duration(),
                    scope_.wrap([this, answer = std::move(answer)] { answer(why_not_); }));
}

void Networks::release(const std::string& container) {
  if (!why_not_.empty()) {
    return;
  }
  gone_.push_back(container);
  go_on();
}

void Networks::provide(const std::string& script, std::function<void(const Status&)> made) {
  wishes_.push_back({script, std::move(made)});
  go_on();
}

// One program at a time: what is waited for comes first.
void Networks::go_on() {
  if (program_ != nullptr) {
    return;
  }
  if (decided_ && !waiting_.empty()) {
    return run_trial();
  }
  if (!wishes_.empty()) {
    const Wish wish = std::move(wishes_.front());
    wishes_.pop_front();
    return run(wish.script, [made = wish.made](const ProgramEnd& end) {
      made(end.well()
               ? Status()
               : Status(Error{ErrorCode::io, "the group's network: " + last_words(end.errors)}));
    });
  }
  if (std::exchange(is_repair_due_, false)) {
    return run(containerizer::repair_script(), [this](const ProgramEnd& end) {
      is_repair_planned_ = false;
      if (was_asked_ || !end.output.empty()) {
        repair_later();
      }
    });
  }
  if (gone_.empty()) {
    return;
  }
  std::vector<std::string> released;
  for (; released.size() < released_at_once_max && !gone_.empty(); gone_.pop_back()) {
    released.push_back(gone_.back());
  }
  run(containerizer::disconnect_script(released), [](const ProgramEnd&) {});
}

}  // namespace synod::agent
