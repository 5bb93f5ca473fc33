#include "orchestration/agent/os/removal.h"

#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

// A command line has an end.
constexpr std::size_t removed_at_once_max = 500;
constexpr int not_started = 127;

}  // namespace

Removal::Removal(const LauncherPorts& ports, std::string directory,
                 std::map<std::string, std::string> environment)
    : ports_(ports), directory_(std::move(directory)), environment_(std::move(environment)) {}

void Removal::remove(const std::vector<std::string>& paths) {
  waiting_.append_range(paths);
  if (!busy_ && !waiting_.empty()) {
    begin();
  }
}

void Removal::begin() {
  busy_ = true;
  auto back = scope_.wrap([this] { run(); });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = directory_] {
        // The program says what is wrong if this failed.
        static_cast<void>(disk->make_passing_directories(directory));
      },
      back);
}

void Removal::run() {
  const std::size_t count = std::min(waiting_.size(), removed_at_once_max);
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(count);
  const std::vector<std::string> paths(waiting_.begin(), end);
  waiting_.erase(waiting_.begin(), end);
  ports::ProcessSpec spec;
  spec.argv = {"rm", "-rf", "--"};
  spec.argv.append_range(paths);
  spec.env = environment_;
  spec.directory = directory_;
  program_ =
      std::make_unique<Program>(ports_, std::move(spec), [this, paths](const ProgramEnd& ended) {
        if (ended.status.code == not_started) {
          program_.reset();
          return remove_here(paths);
        }
        if (!ended.well()) {
          ports_.lane.log().warning("agent", "{}", last_words(ended.errors));
        }
        program_.reset();
        busy_ = false;
        remove({});
      });
}

// The first one makes room for the program that removes the others.
void Removal::remove_here(const std::vector<std::string>& paths) {
  waiting_.insert(waiting_.end(), paths.begin() + 1, paths.end());
  auto back = scope_.wrap([this](const Status& removed) {
    if (!removed) {
      ports_.lane.log().warning("agent", "{}", to_string(removed.error()));
    }
    busy_ = false;
    remove({});
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, path = paths.front()] { return disk->remove_tree(path); }, back);
}

}  // namespace synod::agent
