#include "orchestration/controllers/apply/shares.h"

#include <fmt/format.h>

#include "platform/access/fair_share.h"

namespace synod::applies {
namespace {

constexpr std::size_t pending_max = 200;
constexpr std::size_t pending_bytes_max = 16 << 20;

}  // namespace

std::string first_path(const Apply& apply) {
  if (!apply.steps.empty() && !apply.steps.front().paths.empty()) {
    return apply.steps.front().paths.front();
  }
  const std::vector<std::string> paths = paths_of(apply);
  return paths.empty() ? "/" : paths.front();
}

std::string why_too_many(const Entries& all, const Apply& apply) {
  const std::string top = access::top_of(first_path(apply));
  std::size_t count = 0;
  std::size_t bytes = 0;
  for (const auto& [id, entry] : all) {
    const Apply& other = entry.record.apply;
    if (other.status.state == State::running && access::top_of(first_path(other)) == top) {
      ++count;
      for (const Step& step : other.steps) {
        bytes += step.definition.size();
      }
    }
  }
  if (count < pending_max && bytes < pending_bytes_max) {
    return "";
  }
  return fmt::format(
      "{} has {} unfinished applies of {} MB; the limit is {} or {} MB. Wait for them, cancel "
      "some, or delete the apps that they wait for",
      top, count, bytes >> 20U, pending_max, pending_bytes_max >> 20U);
}

std::vector<std::string> drop_results(const Entries& all, Ended& ended, std::size_t limit) {
  std::vector<Ended::iterator> entries;
  std::vector<std::string> owners;
  for (auto it = ended.begin(); it != ended.end(); ++it) {
    entries.push_back(it);
    owners.emplace_back(access::share_of(first_path(all.at(it->second).record.apply)));
  }
  std::vector<std::string> ids;
  for (const std::size_t index : access::surplus(owners, limit)) {
    ids.push_back(ended.extract(entries[index]).value().second);
  }
  return ids;
}

}  // namespace synod::applies
