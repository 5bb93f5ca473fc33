#include "orchestration/agent/disk/disk_ledger.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace synod::agent {
namespace {

constexpr std::size_t new_paths_max = 1000;  // only a measurement finds those that are gone
// One namespace may have grown by what another has freed.
constexpr Duration measurement_age_max = Duration::seconds(3600);

std::int64_t scaled(std::int64_t amount, std::int64_t part, std::int64_t whole) {
  return static_cast<std::int64_t>(static_cast<double>(amount) * static_cast<double>(part) /
                                   static_cast<double>(std::max<std::int64_t>(whole, 1)));
}

bool overlap(std::string_view a, std::string_view b) {
  if (a.size() > b.size()) {
    std::swap(a, b);
  }
  return b.starts_with(a) && (a == b || b[a.size()] == '/');
}

}  // namespace

void DiskLedger::set_space(std::int64_t free, std::int64_t reserve, Instant now) {
  const bool is_next_second = now - second_began_ >= Duration::seconds(1);
  second_began_ = is_next_second ? now : second_began_;
  for (auto& [name, share] : shares_) {
    if (free >= reserve) {
      share.added = share.estimate = share.begun.estimate = 0;
    }
    if (is_next_second) {
      share.earlier = {share.earlier[1], share.added};
    }
    if (free > reserve / 2) {
      share.limit = -1;
    }
    // It has not caused the change, and measuring it would delay the measurement of who has.
    if (free < reserve && share.is_idle && !share.is_measuring && share.limit < 0 &&
        share.added <= reserve / 10) {
      share.measured.free = free;
    }
  }
  free_ = free;
  reserve_ = reserve;
  now_ = now;
}

// One that has added little is not to blame, nor is one that has lost its share because another
// has exceeded its own, unless it has itself taken the last space.
bool DiskLedger::is_over(const std::string& name_space) const {
  const auto share = shares_.find(name_space);
  if (share == shares_.end()) {
    return false;
  }
  if (share->second.limit >= 0) {
    return true;
  }
  const std::int64_t own = share->second.added + share->second.estimate;
  return own > std::max(free_, reserve_ / 10) &&
         std::ranges::none_of(shares_,
                              [own](const auto& one) { return one.second.added > 2 * own; });
}

std::set<std::string> DiskLedger::culprits() const {
  std::set<std::string> names;
  for (const auto& [name, share] : shares_) {
    const bool took_the_rest = share.left >= 0 && share.left - free_ <= reserve_ / 32;
    if (is_over(name) && (took_the_rest || share.added + share.estimate > reserve_ * 3 / 4)) {
      names.insert(name);
    }
  }
  return names;
}

bool DiskLedger::is_settled() const {
  return std::ranges::none_of(shares_, [this](const auto& one) {
    return one.second.is_measuring || is_outdated(one.second);
  });
}

// What two namespaces write counts for neither, or one could have the other stopped.
bool DiskLedger::claim(const std::string& name_space, const std::string& path) {
  const auto overlaps = [&path](const std::string& other) { return overlap(path, other); };
  for (auto& [name, share] : shares_) {
    if (name != name_space) {
      std::erase_if(share.directories, [&](const auto& one) { return overlaps(one.first); });
    }
  }
  return std::ranges::none_of(writers_, [&](const auto& one) {
    return one.second.name_space != name_space && std::ranges::any_of(one.second.paths, overlaps);
  });
}

void DiskLedger::add_writer(const std::string& writer, const std::string& name_space,
                            const std::vector<Path>& paths) {
  Writer& own = writers_.try_emplace(writer, Writer{name_space}).first->second;
  const auto [found, is_new] = shares_.try_emplace(name_space);
  Share& share = found->second;
  if (is_new) {
    share.measured = {now_, free_};
  }
  share.is_idle = false;
  for (const Path& path : paths) {
    if (own.paths.insert(path.name).second && !share.directories.contains(path.name) &&
        (!path.is_reused || claim(name_space, path.name))) {
      share.directories[path.name] = {path.is_empty ? 0 : -1, path.is_reused};
      share.has_unmeasured |= !path.is_empty;
      ++share.new_paths;
    }
  }
}

void DiskLedger::keep_writers(const std::set<std::string>& writers) {
  std::erase_if(writers_, [&](const auto& one) { return !writers.contains(one.first); });
}

void DiskLedger::end_writer(const std::string& writer) {
  if (const auto own = writers_.find(writer); own != writers_.end()) {
    own->second.has_ended = true;
  }
}

bool DiskLedger::is_measured(const std::string& writer) const {
  const auto own = writers_.find(writer);
  return own == writers_.end() || std::ranges::none_of(own->second.paths, [&](const auto& path) {
           const auto& directories = shares_.at(own->second.name_space).directories;
           return directories.contains(path) && directories.at(path).size < 0;
         });
}

// The step is so small that what a namespace has grown before another's sudden write, and is
// charged along with it, stays below the tenth that is never blamed.
bool DiskLedger::is_outdated(const Share& share) const {
  const std::int64_t step = is_low()
                                ? std::clamp(share.measured.free / 4, reserve_ / 128, reserve_ / 32)
                                : share.measured.free / 16;
  return std::abs(free_ - share.measured.free) > step || share.estimate > 0 ||
         share.new_paths > new_paths_max || now_ - share.measured.at > measurement_age_max;
}

std::vector<std::string> DiskLedger::due() const {
  std::vector<std::string> names;
  for (const auto& [name, share] : shares_) {
    if (reserve_ > 0 && !share.is_measuring && (share.has_unmeasured || is_outdated(share))) {
      names.push_back(name);
    }
  }
  std::ranges::stable_sort(names, {}, [this](const auto& one) { return shares_.at(one).begun.at; });
  return names;
}

DiskLedger::Sizes DiskLedger::begin_measurement(const std::string& name_space) {
  Share& share = shares_.at(name_space);
  share.is_measuring = true;
  share.measures_all = is_outdated(share);
  share.is_idle = share.measures_all && std::ranges::none_of(writers_, [&](const auto& one) {
                    return one.second.name_space == name_space && !one.second.has_ended;
                  });
  share.has_unmeasured = false;
  share.begun = {now_, free_, share.estimate};
  Sizes paths;
  for (const auto& [path, directory] : share.directories) {
    if (share.measures_all || directory.size < 0) {
      paths[path] = 0;
    }
  }
  return paths;
}

void DiskLedger::charge(Share& share, std::int64_t growth) {
  const std::int64_t lost = share.measured.free - free_;
  share.left = growth > reserve_ / 256 && growth > lost / 4 ? free_ : -1;
  if (is_low() && share.measured.free > reserve_) {  // only a part of it is in the reserve
    growth = scaled(growth, reserve_ - free_, lost);
  }
  share.added = is_low() ? std::max<std::int64_t>(share.added + growth, 0) : 0;
  share.estimate -= share.begun.estimate;
  if (free_ < reserve_ / 10 && growth > std::max({free_, reserve_ / 256, lost / 2})) {
    share.limit = share.added / 2;
  } else if (share.added + share.estimate <= share.limit) {
    share.limit = -1;
  }
  if (share.limit >= 0 && share.added > share.limit &&
      std::exchange(share.is_limit_estimated, false)) {
    share.left = free_;
  }
  share.interval = share.begun.at - share.measured.at;
  share.measured = share.begun;
  share.new_paths = 0;
}

DiskLedger::Stops DiskLedger::record(const std::string& name_space, const Sizes& sizes) {
  Share& share = shares_.at(name_space);
  share.is_measuring = false;
  if (sizes.empty() && !share.directories.empty()) {
    share.is_idle = false;
    return {};
  }
  Sizes growth;
  std::int64_t total = 0;
  for (const auto& [path, size] : sizes) {
    if (const auto found = share.directories.find(path); found != share.directories.end()) {
      total += growth[path] = found->second.size < 0 ? 0 : size - found->second.size;
      found->second.size = size;
    }
  }
  if (!share.measures_all) {
    return {};
  }
  // Not for a little growth beside another's sudden write, which may not be measured yet.
  const bool is_growing = total > std::max(reserve_ / 256, (share.measured.free - free_) / 8);
  charge(share, total);
  for (auto& [id, writer] : writers_) {
    if (writer.name_space == name_space) {
      writer.growth = writer.estimate = 0;
      for (const std::string& path : writer.paths) {
        writer.growth += growth[path];
      }
    }
  }
  forget_unused(name_space, sizes);
  return is_growing ? heaviest(name_space, &Writer::growth) : Stops();
}

// While the disk is low, the removal of any path must be noticed.
void DiskLedger::forget_unused(const std::string& name_space, const Sizes& measured) {
  std::set<std::string> used;
  for (const auto& [id, writer] : writers_) {
    if (writer.name_space == name_space) {
      used.insert(writer.paths.begin(), writer.paths.end());
    }
  }
  auto& directories = shares_.at(name_space).directories;
  std::erase_if(directories, [&](const auto& one) {
    return measured.contains(one.first) && !used.contains(one.first) &&
           (one.second.size == 0 || (!is_low() && !one.second.is_reused));
  });
  if (directories.empty() && used.empty()) {
    shares_.erase(name_space);
  }
}

// Its other tasks, which write a few lines of logs, keep running.
DiskLedger::Stops DiskLedger::heaviest(const std::string& name_space,
                                       std::int64_t Writer::*amount) const {
  std::int64_t most = reserve_ / 256;
  for (const auto& [id, writer] : writers_) {
    most = std::max(most, writer.name_space == name_space ? writer.*amount : 0);
  }
  Stops stops;
  for (const auto& [id, writer] : writers_) {
    if (writer.name_space == name_space && writer.*amount > most / 10 && is_over(name_space)) {
      stops[id] = name_space;
    }
  }
  return stops;
}

// The last tenth of the reserve may be gone before a fast writer has taken a tenth.
bool DiskLedger::limit_burst(Share& share) const {
  const std::int64_t burst = share.added + share.estimate - share.earlier[0];
  if (free_ >= reserve_ / 10 || burst <= std::max(free_ / 2, reserve_ / 256)) {
    return false;
  }
  if (share.limit < 0) {
    share.limit = share.earlier[0] + burst / 2;
    share.is_limit_estimated = true;
  }
  return true;
}

DiskLedger::Stops DiskLedger::estimate(std::int64_t lost, const Sizes& written) {
  std::int64_t all = 0;
  std::int64_t most = 0;
  for (const auto& [id, amount] : written) {
    all += amount;
    most = std::max(most, amount);
  }
  if (!is_low() || lost <= 0 || all < lost / 2) {
    return {};
  }
  std::set<std::string> names;
  for (const auto& [id, amount] : written) {
    if (const auto writer = writers_.find(id); writer != writers_.end()) {
      const std::int64_t part = scaled(std::min({lost, all, reserve_ - free_}), amount, all);
      writer->second.estimate += part;
      Share& share = shares_.at(writer->second.name_space);
      share.estimate += part;
      // It may only overwrite its files. Below this, there is time to find that out.
      if ((amount > most / 10 && limit_burst(share)) ||
          share.estimate > std::max(free_ / 2, reserve_ / 10)) {
        names.insert(writer->second.name_space);
      }
    }
  }
  Stops stops;
  for (const std::string& name : names) {
    stops.merge(heaviest(name, &Writer::estimate));
  }
  return stops;
}

DiskLedger::Sizes DiskLedger::extrapolate(Duration time) const {
  Sizes amounts;
  for (const auto& [id, writer] : writers_) {
    const Share& share = shares_.at(writer.name_space);
    if (writer.growth > 0 && now_ - share.measured.at < share.interval * 4) {
      amounts[id] = scaled(writer.growth, time.nanos(), share.interval.nanos());
    }
  }
  return amounts;
}

json::Value DiskLedger::to_json() const {
  json::Value all = json::Value::object();
  for (const auto& [name, share] : shares_) {
    if (is_over(name)) {
      json::Value sizes = json::Value::object();
      for (const auto& [path, directory] : share.directories) {
        sizes.append_member(path, directory.size);
      }
      all.set(name,
              json::Value::object(
                  {{"added", share.added}, {"limit", share.limit}, {"sizes", std::move(sizes)}}));
    }
  }
  return all;
}

void DiskLedger::restore(const json::Value& stored) {
  for (const auto& [name, one] : stored.members()) {
    Share& share = shares_[name];
    share.added = one["added"].as_int();
    share.earlier = {share.added, share.added};
    share.limit = one["limit"].as_int(-1);
    share.new_paths = new_paths_max + 1;
    for (const auto& [path, size] : one["sizes"].members()) {
      share.directories[path].size = size.as_int();
    }
  }
}

}  // namespace synod::agent
