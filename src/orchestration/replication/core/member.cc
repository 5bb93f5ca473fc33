#include "orchestration/replication/core/member.h"

#include <algorithm>

namespace synod::replication {
namespace {

Steps steps_if(std::initializer_list<std::pair<bool, Step>> all) {
  Steps steps;
  for (const auto& [is_due, step] : all) {
    if (is_due) {
      steps.push_back(step);
    }
  }
  return steps;
}

bool has_no_data(const Device& device) {
  return device.disk == Disk::failed &&
         (device.link != Link::connected || device.peer_disk != Disk::up_to_date);
}

bool is_deposed(const Resource& record, const std::string& self, const Copy& copy) {
  return record.primary.id != self || record.stage == Stage::deleting || has_no_data(copy.device);
}

bool must_release(const Resource& record, const std::string& self, const Copy& copy) {
  return is_deposed(record, self, copy) || record.stage == Stage::releasing;
}

// A write that was meant only for the local disk never completes if a reconnection thaws the device
// (drbd_req.c, RESEND, in Linux 6.1). Only a reboot would end that.
bool could_strand_a_write(const Resource& record, const Device& device) {
  return device.is_primary ? device.peer_disk == Disk::failed ||
                                 (device.is_frozen && record.sync != Sync::current)
                           : device.disk == Disk::failed;
}

bool must_disconnect(const Resource& record, const std::string& self, const Copy& copy) {
  const bool is_primary = record.primary.id == self;
  if (record.sync == Sync::stale || record.stage == Stage::deleting ||
      (!is_primary && record.standby.id != self) || could_strand_a_write(record, copy.device)) {
    return true;
  }
  return record.survivor != Survivor::none &&
         (is_primary == (record.survivor == Survivor::primary) || is_behind(copy.device.disk));
}

// A write that waits is acknowledged when the device thaws, so its writer must be dead by then.
Steps release_steps(const Resource& record, const std::string& self, const Copy& copy, Bug bug) {
  const bool thaws = copy.device.is_frozen && is_deposed(record, self, copy);
  if (copy.setup.is_open) {
    return {thaws && bug == Bug::resumes_before_eviction ? Step::resume : Step::evict};
  }
  return steps_if(
      {{thaws, Step::resume}, {!copy.files.is_mounted && !copy.device.is_frozen, Step::demote}});
}

bool must_repair(const Resource& record, const Copy& copy) {
  return record.integrity.repair != 0 && copy.files.repair != record.integrity.repair;
}

Steps primary_steps(const Resource& record, const Copy& copy) {
  const Device& device = copy.device;
  const bool is_alone = record.sync == Sync::stale;
  const bool is_connected = device.link == Link::connected;
  const bool may_lead =
      !device.is_primary && record.survivor == Survivor::none && record.stage != Stage::releasing;
  const bool works = device.is_primary && !device.is_frozen;
  return steps_if({
      {is_alone && device.is_frozen, Step::resume},
      {device.is_frozen && copy.setup.is_open && !copy.setup.is_paused, Step::pause},
      {works && copy.setup.is_paused, Step::unpause},
      {record.stage == Stage::creating && is_connected && device.disk == Disk::inconsistent &&
           device.peer_disk == Disk::inconsistent,
       Step::skip_first_sync},
      {may_lead && is_alone && device.disk >= Disk::outdated, Step::force_promote},
      {may_lead && is_connected && device.disk == Disk::up_to_date, Step::promote},
      {works && copy.files.is_mounted && !copy.setup.is_open && !must_repair(record, copy),
       Step::open},
      {works && copy.setup.is_open && must_repair(record, copy), Step::evict},
  });
}

}  // namespace

const char* to_string(Step step) {
  constexpr const char* names[] = {"record",
                                   "create",
                                   "attach",
                                   "link",
                                   "extend",
                                   "connect",
                                   "connect_discarding",
                                   "disconnect",
                                   "outdate",
                                   "skip_first_sync",
                                   "promote",
                                   "force_promote",
                                   "resume",
                                   "open",
                                   "pause",
                                   "unpause",
                                   "evict",
                                   "demote",
                                   "remove",
                                   "inspect",
                                   "format",
                                   "mount",
                                   "fsck",
                                   "make_volumes",
                                   "import_volumes",
                                   "export_volumes",
                                   "grow",
                                   "verify",
                                   "unmount"};
  return names[static_cast<std::size_t>(step)];
}

Steps device_steps(const Resource& record, const std::string& self, const Copy& copy, Bug bug) {
  const Device& device = copy.device;
  const Setup& setup = copy.setup;
  if (setup.epoch != record.epoch) {
    return steps_if({{setup.epoch < record.epoch, Step::record}});
  }
  if (device.link > Link::standalone && must_disconnect(record, self, copy)) {
    return {Step::disconnect};
  }
  if (device.is_primary && must_release(record, self, copy)) {
    return release_steps(record, self, copy, bug);
  }
  const bool is_primary = record.primary.id == self;
  if (record.stage == Stage::deleting || (!is_primary && record.standby.id != self)) {
    // Until there are two copies again, an old one is better than none. DRBD tells if it is whole.
    const bool is_needless = record.stage == Stage::deleting || record.sync == Sync::current;
    return steps_if({{is_needless, Step::remove},
                     {!is_needless && setup.copy != 0 && !setup.is_attached, Step::attach}});
  }
  const bool is_stale = !is_primary && record.sync == Sync::stale;
  if (setup.copy != (is_primary ? record.primary : record.standby).copy) {
    return steps_if({{is_stale || record.stage == Stage::creating, Step::create}});
  }
  const bool retries_disk =
      has_no_data(device) && record.survivor == Survivor::none && record.sync != Sync::current;
  if (!setup.is_attached || device.link == Link::down || retries_disk) {
    return {Step::attach};
  }
  Steps steps = is_primary ? primary_steps(record, copy) : Steps();
  const bool connects = record.sync == Sync::syncing && record.survivor == Survivor::none &&
                        device.link == Link::standalone && device.disk != Disk::failed &&
                        !device.is_frozen && !record.keeps_both_versions();
  std::ranges::copy(
      steps_if({
          {is_stale && device.disk > Disk::outdated, Step::outdate},
          {setup.links != record.names() && record.stage != Stage::exporting, Step::link},
          {setup.size_mib < record.size_mib, Step::extend},
          {connects,
           !is_primary && is_behind(device.disk) ? Step::connect_discarding : Step::connect},
      }),
      std::back_inserter(steps));
  return steps;
}

Steps file_steps(const Resource& record, const std::string& self, const Copy& copy) {
  const Files& files = copy.files;
  if (copy.setup.epoch != record.epoch || !copy.device.is_primary || copy.device.is_frozen) {
    return {};
  }
  if (must_release(record, self, copy)) {
    return steps_if({{files.is_mounted && !copy.setup.is_open, Step::unmount}});
  }
  if (must_repair(record, copy)) {
    return steps_if({{!copy.setup.is_open, Step::fsck}});
  }
  if (!files.is_mounted) {
    return {record.stage == Stage::creating ? Step::format : Step::mount};
  }
  const auto lacks = [&](const std::set<std::string>& present, Content content) {
    return copy.setup.links == record.names() &&
           !std::ranges::includes(present, record.names(content));
  };
  const bool is_redundant = record.sync == Sync::current && copy.device.link == Link::connected;
  return steps_if({
      {record.stage == Stage::exporting && !files.is_exported &&
           !is_export_abandoned(record, files),
       Step::export_volumes},
      {record.stage != Stage::exporting && lacks(files.volumes, Content::to_create),
       Step::make_volumes},
      {record.stage == Stage::importing && lacks(files.imported, Content::to_import) &&
           !files.has_failed_copy,
       Step::import_volumes},
      {is_redundant && files.size_mib < record.size_mib && copy.setup.size_mib >= record.size_mib,
       Step::grow},
      {is_redundant && record.integrity.comparison != 0 &&
           files.comparison != record.integrity.comparison,
       Step::verify},
  });
}

}  // namespace synod::replication
