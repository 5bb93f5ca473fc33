#include "server/session/stale_mark.h"

#include <sys/stat.h>
#include <utime.h>

#include <cstdio>
#include <cstdlib>
#include <fstream>

namespace synod::cli {
namespace {

constexpr char stale_mark_file[] = "/names.stale";
constexpr Duration stale_look_interval = Duration::seconds(3);
// Counted, not timed: a pause of this process is no reason. Longer than a failover.
constexpr int looks_until_stale = 7;
constexpr Duration stale_mark_life = Duration::seconds(10);

}  // namespace

StaleMark::StaleMark(ports::Lane& lane, std::string work_dir, std::function<bool()> is_current)
    : lane_(lane), work_dir_(std::move(work_dir)), is_current_(std::move(is_current)) {
  if (!work_dir_.empty()) {
    look();
  }
}

void StaleMark::look() {
  timer_ = lane_.after(stale_look_interval, [this] { look(); });
  const std::string path = work_dir_ + stale_mark_file;
  if (is_current_()) {
    if (std::exchange(misses_, 0) > looks_until_stale) {
      std::remove(path.c_str());
    }
  } else if (++misses_ > looks_until_stale) {
    touch(path, lane_.wall());
  }
}

bool has_stale_mark(const std::string& work_dir, WallTime now) {
  return is_recently_touched(work_dir + stale_mark_file, now);
}

void touch(const std::string& path, WallTime now) {
  const std::ofstream created(path);
  const utimbuf times{.actime = now.millis / 1000, .modtime = now.millis / 1000};
  ::utime(path.c_str(), &times);
}

bool is_recently_touched(const std::string& path, WallTime now) {
  struct stat file {};
  return ::stat(path.c_str(), &file) == 0 &&
         std::abs(now.millis - file.st_mtim.tv_sec * 1000) < stale_mark_life.millis();
}

}  // namespace synod::cli
