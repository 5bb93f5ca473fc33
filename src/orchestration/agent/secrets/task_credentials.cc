#include "orchestration/agent/secrets/task_credentials.h"

#include <map>
#include <utility>

#include "platform/ports/submit.h"

namespace synod::agent {
namespace {

using Passage = ports::Disk::Passage;

constexpr char held_file[] = "/held";
constexpr std::size_t held_size_max = 1 << 20;

// Anybody can create names in /dev/shm: nothing is read or removed in a directory that is not ours.
std::map<std::string, Bytes> take_held(ports::Disk& disk, const std::string& directory,
                                       const std::set<std::string>& running) {
  std::map<std::string, Bytes> found;
  if (!disk.exists(directory).value_or(false) ||
      !disk.make_own_directory(directory, Passage::open)) {
    return found;
  }
  for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
    const std::string own = std::string(directory).append("/").append(name);
    if (name == identities_folder) {
      continue;
    }
    if (!running.contains(name)) {
      (void)disk.remove_tree(own);
    } else if (auto text = ports::read_file(disk, own + held_file, held_size_max); text) {
      found[name] = std::move(*text);
    }
  }
  return found;
}

Status make_credential_directories(ports::Disk& disk, const std::string& directory,
                                   const std::string& own, bool in_image) {
  const std::size_t slash = directory.rfind('/');
  if (directory.substr(slash + 1) == identities_folder) {
    SYNOD_TRY(disk.make_own_directory(directory.substr(0, slash), Passage::open));
  }
  SYNOD_TRY(disk.make_own_directory(directory, Passage::open));
  SYNOD_TRY(disk.make_own_directory(own, in_image ? Passage::closed : Passage::open));
  return disk.make_own_directory(own + "/files", Passage::open);
}

}  // namespace

TaskCredentials::TaskCredentials(const LauncherPorts& ports, std::string directory)
    : ports_(ports), directory_(std::move(directory)) {}

std::string TaskCredentials::directory_of(const std::string& container) const {
  return directory_ + "/" + container;
}

std::string TaskCredentials::files_of(const std::string& container) const {
  return directory_of(container) + "/files";
}

void TaskCredentials::write(const std::string& container, const Owner& owner, json::Value state,
                            std::vector<File> files, std::function<void(const Status&)> done) {
  state.set("framework", owner.framework).set("task", owner.task);
  state.set("owner", owner.user).set("in_image", owner.in_image);
  auto work = [&disk = ports_.disk, directory = directory_, own = directory_of(container), owner,
               held = json::to_string(state), files = std::move(files)]() -> Status {
    SYNOD_TRY(make_credential_directories(disk, directory, own, owner.in_image));
    for (const File& file : files) {
      SYNOD_TRY_ASSIGN(const Bytes content,
                       file.read ? file.read(disk) : Result<Bytes>(file.content));
      SYNOD_TRY(disk.write_private(own + "/files/" + file.name,
                                   owner.in_image ? nullptr : &owner.user, content));
    }
    const std::string agent_user;
    return disk.write_private(own + held_file, &agent_user, held);
  };
  ports::submit(ports_.lane, ports_.journal_lane, std::move(work),
                scope_.wrap([this, container, done = std::move(done)](const Status& written) {
                  if (done) {
                    done(written);
                  } else if (!written) {
                    ports_.lane.log().warning("agent", "cannot write the credentials of {}: {}",
                                              container, written.error().message);
                  }
                }));
}

void TaskCredentials::release(const std::string& container) {
  if (forget(container) && has_directory()) {
    // In memory: what cannot be removed ends with the machine.
    ports_.journal_lane.post(
        [&disk = ports_.disk, own = directory_of(container)] { (void)disk.remove_tree(own); });
  }
}

void TaskCredentials::start(std::set<std::string> running) {
  if (!has_directory()) {
    return;
  }
  renew_later();
  const auto found = [this](const std::map<std::string, Bytes>& held) {
    for (const auto& [container, text] : held) {
      const auto state = json::parse(text);
      if (!state) {
        continue;  // its files stay as they are
      }
      const auto member = [&state](const char* name) {
        return std::string((*state)[name].as_string());
      };
      recover(
          container,
          {member("framework"), member("task"), member("owner"), (*state)["in_image"].as_bool()},
          *state);
    }
    renew_due();
  };
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [&disk = ports_.disk, directory = directory_, running = std::move(running)] {
        return take_held(disk, directory, running);
      },
      scope_.wrap(found));
}

void TaskCredentials::renew_later() {
  ports_.lane.after(renewal_interval, scope_.wrap([this] {
    renew_later();
    renew_due();
  }));
}

}  // namespace synod::agent
