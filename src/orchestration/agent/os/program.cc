#include "orchestration/agent/os/program.h"

#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

constexpr std::size_t output_size_max = 1 << 20;

std::string take_text(ports::Disk& disk, const std::string& path) {
  auto text = ports::read_file(disk, path, output_size_max);
  const Status removed = disk.remove(path);  // the next program there writes its own
  return text && removed ? std::move(*text) : std::string();
}

}  // namespace

Program::Program(const LauncherPorts& ports, ports::ProcessSpec spec, Ended ended,
                 std::function<void()> begun)
    : ports_(ports), directory_(spec.directory), ended_(std::move(ended)) {
  using Kind = ports::Descriptor::Kind;
  // One that outlived us would go on in a directory that the next agent has removed.
  const std::vector<std::string> bound = {"setpriv", "--pdeathsig=KILL", "--"};
  spec.argv.insert(spec.argv.begin(), bound.begin(), bound.end());
  spec.new_session = true;
  spec.descriptors.push_back({1, Kind::append_file, directory_ + "/out"});
  spec.descriptors.push_back({2, Kind::append_file, directory_ + "/err"});
  ports_.processes.start(
      ports_.lane, spec,
      [this, wanted = wanted_, processes = &ports_.processes,
       begun = std::move(begun)](Result<std::unique_ptr<ports::Child>> child) {
        if (begun) {
          begun();
        }
        if (*wanted) {
          started(std::move(child));
        } else if (child) {
          static_cast<void>(processes->signal_group((*child)->id(), ports::signal_kill));
        }
      });
}

void Program::started(Result<std::unique_ptr<ports::Child>> child) {
  if (!child) {
    over_ = true;
    const Ended last = std::move(ended_);  // which may destroy us
    last(ProgramEnd{{127, std::nullopt}, "", child.error().message});
    return;
  }
  child_ = std::move(*child);
  watch_ = ports_.processes.watch(
      ports_.lane, child_->id(),
      scope_.wrap([this](const ports::ExitStatus& status) { read(status); }));
}

Program::~Program() {
  *wanted_ = false;
  if (!over_ && child_ != nullptr) {
    // It may have ended by itself, and will be known to have.
    static_cast<void>(ports_.processes.signal_group(child_->id(), ports::signal_kill));
  }
}

void Program::read(const ports::ExitStatus& status) {
  over_ = true;
  auto back = scope_.wrap([this](const ProgramEnd& end) {
    const Ended ended = std::move(ended_);  // as above
    ended(end);
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, directory = directory_, status] {
        return ProgramEnd{status, take_text(*disk, directory + "/out"),
                          take_text(*disk, directory + "/err")};
      },
      back);
}

std::string last_words(const std::string& errors) {
  constexpr std::string_view mark = "msg=\"";
  if (const std::size_t at = errors.rfind(mark); at != std::string::npos) {
    std::string words;
    for (std::size_t i = at + mark.size(); i < errors.size() && errors[i] != '"'; ++i) {
      i += errors[i] == '\\' && i + 1 < errors.size() ? 1 : 0;
      words += errors[i];
    }
    return words;
  }
  const std::size_t end = errors.find_last_not_of(" \n");
  if (end == std::string::npos) {
    return "no reason was given";
  }
  const std::size_t begin = errors.rfind('\n', end);
  // nft ends with the faulty rule and a line of carets.
  if (const std::size_t at = errors.find("Error: ");
      errors[end] == '^' && at != std::string::npos) {
    return errors.substr(at, errors.find('\n', at) - at);
  }
  return errors.substr(begin == std::string::npos ? 0 : begin + 1,
                       end - (begin == std::string::npos ? 0 : begin + 1) + 1);
}

}  // namespace synod::agent
