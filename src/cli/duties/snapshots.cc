#include "cli/duties/snapshots.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <ranges>

#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"

namespace synod::cli {
namespace {

constexpr std::size_t short_snapshot_id_size = 8;
constexpr int snapshots_kept_min = 3;

}  // namespace

std::string BackupSnapshot::name() const {
  return number == 0 ? id.substr(0, short_snapshot_id_size) : std::to_string(number);
}

std::string BackupSnapshot::member_after(std::string_view prefix) const {
  const auto found = std::ranges::find_if(
      members, [&](const std::string& one) { return one.starts_with(prefix); });
  return found == members.end() ? "" : found->substr(prefix.size());
}

// One without a number follows the run of the last one that was made before it. That is by the
// clocks, but until a run has seen it, it is all that tells of an old node or of a rollback.
void sort_newest_first(BackupSnapshots* snapshots, std::string_view places) {
  std::map<std::string_view, std::int64_t> seen;
  for (const std::string_view line : text::fields(places, "\n")) {
    std::from_chars(line.data() + line.find(' ') + 1, line.data() + line.size(),
                    seen[line.substr(0, line.find(' '))]);
  }
  std::ranges::stable_sort(*snapshots, {}, &BackupSnapshot::time);
  std::multimap<std::int64_t, BackupSnapshot> by_run;
  std::int64_t last = 0;
  for (BackupSnapshot& one : *snapshots) {
    last = std::max(last, one.number);
    const std::int64_t run = one.number != 0         ? one.number
                             : seen.contains(one.id) ? seen.at(one.id)
                                                     : last;
    by_run.emplace(run, std::move(one));
  }
  auto to = snapshots->rbegin();
  for (auto& [run, one] : by_run) {
    *to++ = std::move(one);
  }
}

std::string places_of_unnumbered(const BackupSnapshots& snapshots) {
  std::string places;
  std::int64_t run = 0;
  for (const BackupSnapshot& one : std::views::reverse(snapshots)) {
    run = std::max(run, one.number);
    places += one.number == 0 ? one.id + " " + std::to_string(run) + "\n" : "";
  }
  return places;
}

Result<BackupSnapshots> snapshots_up_to(BackupSnapshots snapshots, const std::string& name) {
  auto found = std::ranges::find(snapshots, name, &BackupSnapshot::name);
  if (found == snapshots.end()) {
    return Error{ErrorCode::not_found,
                 "the repository has no backup " + name + "; see: synod backups list"};
  }
  // The snapshots of one copy have one time.
  while (found != snapshots.begin() && found->number == 0 && (found - 1)->time == found->time) {
    --found;
  }
  snapshots.erase(snapshots.begin(), found);
  return snapshots;
}

std::vector<std::string> expired_snapshots(const BackupSnapshots& snapshots, std::int64_t keep_s,
                                           std::int64_t every_s) {
  struct Series {
    int count = 0;
    std::int64_t age_s = 0;
    std::int64_t last_s = 0;
  };
  std::map<std::pair<std::string, std::string>, Series> all;
  std::vector<std::string> expired;
  for (const BackupSnapshot& one : snapshots) {
    Series& series = all[{one.app, one.instance}];
    const std::int64_t at_s = text::parse_utc(one.time + "Z").value_or({}).millis / 1000;
    if (series.count++ != 0) {
      series.age_s += std::clamp<std::int64_t>(series.last_s - at_s, 0, 2 * every_s);
    }
    series.last_s = at_s;
    if (series.count > snapshots_kept_min && series.age_s > keep_s) {
      expired.push_back(one.id);
    }
  }
  return expired;
}

}  // namespace synod::cli
