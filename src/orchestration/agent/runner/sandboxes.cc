#include "orchestration/agent/runner/sandboxes.h"

#include <algorithm>
#include <utility>

#include "orchestration/containerizer/paths.h"
#include "platform/ports/submit.h"

namespace synod::agent {

namespace {

// slaves / AGENT / frameworks / F / executors / E / runs / C
constexpr int sandbox_depth = 7;
constexpr int executors_depth = 4;
// Of directories read in one turn of the journal Lane, which has better things to do.
constexpr std::size_t looked_at_once_max = 50;
// Free files and directories: a task needs about ten. Of small disks a part.
constexpr std::uint64_t files_reserve_max = 2000;
constexpr std::uint64_t files_reserve_part = 20;
// Between looks for sandboxes that have to go while there is no room.
constexpr Duration low_watch_interval = Duration::seconds(5);
// Whoever has just seen the end may want to read it.
constexpr Duration tidy_after = Duration::seconds(60);
constexpr std::size_t plain_log_size_max = 64 << 10;

double part_in_use(std::uint64_t total, std::uint64_t available) {
  return total == 0 ? 0 : 1 - static_cast<double>(available) / static_cast<double>(total);
}

struct Found {
  std::vector<std::string> further;                             // directories to look into
  std::vector<std::pair<std::int64_t, std::string>> sandboxes;  // and when each ended
  std::vector<std::string> open;      // those that earlier releases left open to every user
  std::vector<std::string> listable;  // and the directories with names of tasks that they did
};

int depth_of(const std::string& below) {
  return static_cast<int>(std::count(below.begin(), below.end(), '/')) + (below.empty() ? 0 : 1);
}

// The last thing that happens to the agent's own folder in it is the record of the end.
std::int64_t end_of(const ports::Host& host, const std::string& sandbox) {
  const auto entries = host.list_beneath(sandbox, ".");
  std::int64_t at = 0;
  for (const ports::FileFacts& entry : entries ? *entries : std::vector<ports::FileFacts>()) {
    // One that tasks of a group share has theirs in place of it.
    const bool tells = sandbox + "/" + entry.name == containerizer::state_directory(sandbox) ||
                       entry.name == containerizer::shared_sandboxes;
    at = tells ? std::max(at, entry.modified.millis) : at;
  }
  return at;
}

Found look_into(const ports::Host& host, const std::string& slaves,
                const std::vector<std::string>& directories) {
  Found found;
  for (const std::string& below : directories) {
    const auto entries = host.list_beneath(slaves, below.empty() ? "." : below);
    for (const ports::FileFacts& entry : entries ? *entries : std::vector<ports::FileFacts>()) {
      const std::string path = below.empty() ? entry.name : below + "/" + entry.name;
      if (!entry.is_directory()) {
        continue;
      }
      if (depth_of(path) < sandbox_depth) {
        found.further.push_back(path);
        if (depth_of(path) <= executors_depth && (entry.mode & 04U) != 0) {
          found.listable.push_back(slaves + "/" + path);
        }
      } else {
        const std::string sandbox = slaves + "/" + path;
        found.sandboxes.emplace_back(end_of(host, sandbox), sandbox);
        if ((entry.mode & 07U) != 0) {
          found.open.push_back(sandbox);
        }
      }
    }
  }
  return found;
}

// Directories that hold nothing more. On the Lane that makes sandboxes, so that none is in the
// middle of being made. Returns how many of the sandboxes are still there.
std::size_t remove_empty_parents(ports::Disk& disk, const std::vector<std::string>& sandboxes) {
  std::size_t left = 0;
  for (const std::string& sandbox : sandboxes) {
    if (const auto there = disk.exists(sandbox); !there || *there) {
      ++left;
      continue;
    }
    std::string parent = sandbox;
    for (int level = 1; level < sandbox_depth && sandbox.contains("/runs/"); ++level) {
      parent.erase(parent.rfind('/'));
      const auto names = disk.list(parent);
      if (!names || !names->empty() || !disk.remove(parent)) {
        break;
      }
    }
  }
  return left;
}

// A log of ours without complaints: a file for each task that has ever run.
void tidy_up(ports::Disk& disk, const std::string& sandbox) {
  const std::string log = containerizer::executor_log(sandbox);
  const auto text = ports::read_file(disk, log, plain_log_size_max);
  if (text && !text->contains(" error ") && !text->contains(" warning ")) {
    static_cast<void>(disk.remove(log));
  }
}

std::string container_of(const std::string& sandbox) {
  return sandbox.substr(sandbox.rfind('/') + 1);
}

}  // namespace

std::string why_full(const ports::Space& space, std::uint64_t reserve_bytes) {
  if (space.available_bytes < reserve_bytes) {
    return "the disk of --work_dir is almost full";
  }
  const std::uint64_t reserve = std::min(space.total_files / files_reserve_part, files_reserve_max);
  return space.total_files > 0 && space.available_files < reserve
             ? "the disk of --work_dir is almost out of inodes"
             : "";
}

Duration sandbox_age_max(const SandboxesOptions& options, const ports::Space& space) {
  const double used = std::max(part_in_use(space.total_bytes, space.available_bytes),
                               part_in_use(space.total_files, space.available_files));
  const double part = std::max(0.0, 1 - options.gc_disk_headroom - used);
  return Duration::millis(
      static_cast<std::int64_t>(static_cast<double>(options.gc_delay.millis()) * part));
}

void close_above(ports::Disk& disk, const std::string& sandbox) {
  static_cast<void>(disk.set_owner(sandbox.substr(0, sandbox.rfind('/')), ""));
}

void hide_names_above(ports::Disk& disk, std::string path, int levels) {
  for (int level = 0; level < levels && path.rfind('/') != std::string::npos; ++level) {
    path.erase(path.rfind('/'));
    // Where there are no users, or it is an operator's, it stays as it is.
    static_cast<void>(disk.make_own_directory(path, ports::Disk::Passage::open));
  }
}

void hide_task_names(ports::Disk& disk, const std::string& sandbox) {
  // frameworks / F / executors / E; no id has a slash, and a container's is no such word.
  hide_names_above(disk, sandbox.substr(0, sandbox.rfind("/runs/")), 3);
}

Sandboxes::Sandboxes(const LauncherPorts& ports, const ports::Host& host,
                     const std::string& work_dir, SandboxesOptions options, Removal& removal)
    : ports_(ports),
      host_(host),
      directory_(containerizer::sandboxes_directory(work_dir)),
      options_(options),
      removal_(removal) {}

void Sandboxes::start(std::function<std::set<std::string>()> running) {
  running_ = std::move(running);
  looked_at_ = ports_.lane.now();
  look({""});
}

void Sandboxes::look(std::vector<std::string> directories) {
  const std::size_t count = std::min(directories.size(), looked_at_once_max);
  const auto middle = directories.end() - static_cast<std::ptrdiff_t>(count);
  const std::vector<std::string> now(middle, directories.end());
  directories.erase(middle, directories.end());
  auto back = scope_.wrap([this, rest = std::move(directories)](const Found& found) mutable {
    const std::set<std::string> running = running_();
    for (const auto& [at, sandbox] : found.sandboxes) {
      if (!running.contains(container_of(sandbox))) {
        ended_.emplace(at, sandbox);
      }
    }
    rest.append_range(found.further);
    if (!rest.empty()) {
      look(std::move(rest));
    }
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [host = &host_, disk = &ports_.disk, slaves = directory_, now] {
        Found found = look_into(*host, slaves, now);
        for (const std::string& sandbox : found.open) {
          close_above(*disk, sandbox);
        }
        for (const std::string& directory : found.listable) {
          hide_names_above(*disk, directory + "/", 1);
        }
        return found;
      },
      back);
}

void Sandboxes::ended(const std::string& sandbox) {
  if (sandbox.empty()) {
    return;
  }
  ended_.emplace(ports_.lane.wall().millis, sandbox);
  untidy_.emplace_back(ports_.lane.now(), sandbox);
  // Where the executor could not write how it ended, something else has to tell when.
  ports_.journal_lane.post([disk = &ports_.disk, sandbox] {
    if (const auto told = disk->exists(containerizer::end_file(sandbox)); told && !*told) {
      static_cast<void>(
          disk->open(containerizer::state_directory(sandbox) + "/ended", ports::OpenMode::create));
    }
  });
}

void Sandboxes::tidy() {
  std::vector<std::string> due;
  while (!untidy_.empty() && ports_.lane.now() - untidy_.front().first >= tidy_after &&
         due.size() < looked_at_once_max) {
    due.push_back(std::move(untidy_.front().second));
    untidy_.pop_front();
  }
  if (!due.empty()) {
    ports_.journal_lane.post([disk = &ports_.disk, due] {
      for (const std::string& sandbox : due) {
        tidy_up(*disk, sandbox);
      }
    });
  }
}

void Sandboxes::finish_removals() {
  if (removed_.empty() || removal_.busy()) {
    return;
  }
  auto back = scope_.wrap([this, count = removed_.size()](std::size_t left) {
    succeeded_ += count - left;
    failed_ += left;
  });
  ports::submit(
      ports_.lane, ports_.journal_lane,
      [disk = &ports_.disk, sandboxes = std::exchange(removed_, {})] {
        return remove_empty_parents(*disk, sandboxes);
      },
      back);
}

void Sandboxes::on_space(const ports::Space& space, bool low) {
  tidy();
  finish_removals();
  const Duration interval = low ? std::min(low_watch_interval, options_.disk_watch_interval)
                                : options_.disk_watch_interval;
  if (ports_.lane.now() - looked_at_ < interval || removal_.busy()) {
    return;
  }
  looked_at_ = ports_.lane.now();
  const std::int64_t before = ports_.lane.wall().millis - sandbox_age_max(options_, space).millis();
  const auto end = ended_.upper_bound(before);
  for (auto it = ended_.begin(); it != end; ++it) {
    removed_.push_back(it->second);
  }
  ended_.erase(ended_.begin(), end);
  if (!removed_.empty()) {
    ports_.lane.log().info("agent", "removing {} sandboxes of terminated executors",
                           removed_.size());
    removal_.remove(removed_);
  }
}

}  // namespace synod::agent
