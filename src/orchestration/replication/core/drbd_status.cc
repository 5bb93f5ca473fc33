#include "orchestration/replication/core/drbd_status.h"

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"

namespace synod::replication {
namespace {

std::int64_t leading_number(std::string_view word) {
  std::int64_t number = 0;
  std::from_chars(word.data(), word.data() + word.size(), number);
  return number;
}

Disk disk_from(std::string_view word) {
  return word == "UpToDate"                       ? Disk::up_to_date
         : word == "Consistent"                   ? Disk::consistent
         : word == "Outdated"                     ? Disk::outdated
         : word == "Inconsistent"                 ? Disk::inconsistent
         : word == "Diskless" || word == "Failed" ? Disk::failed
                                                  : Disk::unknown;
}

Link link_from(std::string_view word) {
  constexpr std::string_view established[] = {
      "Connected", "Sync", "StartingSync", "PausedSync", "WFBitMap", "WFSyncUUID", "Verify"};
  if (std::ranges::any_of(established, [word](auto one) { return word.starts_with(one); })) {
    return Link::connected;
  }
  return word == "StandAlone" ? Link::standalone : Link::connecting;
}

}  // namespace

std::map<std::int64_t, Device> parse_drbd_status(std::string_view status) {
  std::map<std::int64_t, Device> devices;
  Device* device = nullptr;
  for (const std::string_view line : text::split(status, '\n')) {
    const auto words = text::fields(line);
    if (words.size() >= 5 && words[1].starts_with("cs:") && words[3].starts_with("ds:")) {
      const std::string_view disks = words[3].substr(3);
      const std::size_t slash = disks.find('/');
      device = &devices[leading_number(words[0])];
      *device = {
          link_from(words[1].substr(3)), disk_from(disks.substr(0, slash)),
          slash == std::string_view::npos ? Disk::unknown : disk_from(disks.substr(slash + 1)),
          words[2].starts_with("ro:Primary/"), !words.back().starts_with('r')};
    } else if (device != nullptr && !words.empty() && words.back().starts_with("oos:")) {
      const auto counter = [&words](std::string_view name) {
        const auto found =
            std::ranges::find_if(words, [name](auto one) { return one.starts_with(name); });
        return found == words.end() ? 0 : leading_number(found->substr(name.size()));
      };
      device->out_of_sync_kib = counter("oos:");
      device->written_kib = counter("dw:");
      device->read_kib = counter("dr:");
      device->has_requests = counter("ap:") > 0;
    }
  }
  return devices;
}

}  // namespace synod::replication
