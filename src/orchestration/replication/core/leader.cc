#include "orchestration/replication/core/leader.h"

#include <algorithm>
#include <utility>

namespace synod::replication {
namespace {

constexpr int zxid_epoch_shift = 24;
constexpr Duration connect_patience = Duration::seconds(10);
// The machine works, and its agent may only be restarting.
constexpr Duration connected_failover_after = Duration::seconds(60);
constexpr Duration urgent_rebuild_after = Duration::seconds(90);
constexpr Duration stage_patience = Duration::seconds(120);

bool descends_from(const Resource& later, const Resource& earlier) {
  return later.lineage == earlier.lineage ? later.epoch >= earlier.epoch
                                          : later.lineage.starts_with(earlier.lineage);
}

bool is_up_to_date(const std::optional<Copy>& copy) {
  return copy && copy->device.disk == Disk::up_to_date;
}

bool has_link(const std::optional<Copy>& copy, Link link) {
  return copy && copy->device.link == link;
}

bool is_working(const std::optional<Copy>& copy) {
  return copy && copy->device.is_primary && !copy->device.is_frozen;
}

// A restarted primary cannot tell that by itself.
bool is_primary_ahead(const Observation& seen) {
  return seen.primary && seen.primary->device.disk == Disk::consistent && seen.standby &&
         is_behind(seen.standby->device.disk);
}

void finish_fencing(Resource& record, const Observation& seen, Bug bug) {
  const bool stays = record.survivor == Survivor::primary;
  const std::optional<Copy>& survivor = stays ? seen.primary : seen.standby;
  const bool is_ahead = stays && is_primary_ahead(seen);
  const bool is_proven =
      has_link(survivor, Link::standalone) &&
      (is_up_to_date(survivor) || (is_ahead && has_link(seen.standby, Link::standalone)));
  if (is_proven || bug == Bug::survivor_not_checked) {
    record = forced_onto(record, stays ? record.primary.id : record.standby.id);
  } else if (survivor ? !is_up_to_date(survivor) && !is_ahead && seen.unchanged >= failover_after
                      : (stays ? seen.primary_silent : seen.standby_silent) >= failover_after) {
    record.survivor = Survivor::none;
  }
}

bool can_take_over(const Resource& record, const Observation& seen, Bug bug) {
  return (record.sync == Sync::current || bug == Bug::promotes_while_syncing) &&
         is_up_to_date(seen.standby) &&
         (record.names(Content::to_import).empty() || !record.names(Content::ready).empty());
}

// It works through the standby's disk, so its tasks can still stop in order.
bool is_diskless(const Observation& seen) {
  return is_working(seen.primary) && seen.primary->device.disk == Disk::failed &&
         has_link(seen.primary, Link::connected);
}

bool has_primary_ended(const Resource& record, const Observation& seen) {
  if (!seen.primary) {
    return seen.primary_silent >=
           (has_link(seen.standby, Link::connected) ? connected_failover_after : failover_after);
  }
  return seen.primary->device.is_hung || (!is_up_to_date(seen.primary) && !is_diskless(seen)) ||
         (record.stage == Stage::releasing && !seen.primary->device.is_primary);
}

bool must_work_alone(const Resource& record, const Observation& seen) {
  if (!seen.primary || (!is_up_to_date(seen.primary) && !is_primary_ahead(seen))) {
    return false;
  }
  const Device& device = seen.primary->device;
  const bool is_current = record.sync == Sync::current;
  if (device.link == Link::connected) {
    // Blocks that a comparison has found to differ are copied at the next connection.
    return device.peer_disk == Disk::failed ||
           (is_current && device.peer_disk == Disk::up_to_date && device.out_of_sync_kib > 0 &&
            record.integrity.comparison == 0 && !record.keeps_both_versions());
  }
  return device.is_frozen || is_current ||
         (!device.is_primary && seen.unchanged >= connect_patience);
}

// While the standby is current, DRBD marks a block only if a comparison finds it to differ, or if
// a disk fails or the primary crashes. The marks outlast the connection.
void note_differences(Resource& record, const Observation& seen, Bug bug) {
  Integrity& known = record.integrity;
  const auto has_failed = [](const std::optional<Copy>& copy) {
    return copy && (copy->device.disk == Disk::failed || copy->device.peer_disk == Disk::failed);
  };
  const bool is_comparing = known.comparison != 0;
  if (record.sync != Sync::current || known.differing_kib > 0 || has_failed(seen.primary) ||
      has_failed(seen.standby) || (is_comparing && known.unerased_from_mib >= 0)) {
    return;
  }
  const bool counts_alone = is_comparing && bug != Bug::interrupted_comparison_ignored;
  const bool is_calm = record.survivor == Survivor::none && has_link(seen.primary, Link::connected);
  if (seen.primary && is_up_to_date(seen.primary) && (counts_alone || is_calm)) {
    known.differing_kib = seen.primary->device.out_of_sync_kib;
  }
  if (seen.standby && counts_alone) {  // either report may be the later one
    known.differing_kib = std::max(known.differing_kib, seen.standby->device.out_of_sync_kib);
  }
}

// Precondition: the copies are connected and current.
void follow_comparison(Resource& record, const Copy& primary, WallTime wall) {
  Integrity& known = record.integrity;
  const std::int64_t marked_kib = primary.device.out_of_sync_kib;
  const bool is_unerased = known.unerased_from_mib >= 0;
  if (known.comparison == 0) {
    if (primary.files.size_mib < record.size_mib && !primary.files.has_errors) {
      return;  // DRBD does not grow while it compares
    }
    // A repair is checked by another comparison.
    const bool is_repaired =
        known.differing_kib > 0 && !record.keeps_both_versions() && marked_kib == 0;
    // A file system with errors cannot note that it was compared.
    const bool is_due = is_unerased || (primary.files.is_verify_due && !known.has_errors);
    if (is_repaired || (known.differing_kib == 0 && is_due)) {
      known.comparison = record.epoch + 1;
      known.differing_kib = 0;
      known.kept.clear();
    }
  } else if (primary.files.comparison == known.comparison && primary.files.is_compared) {
    known.comparison = 0;
    known.unerased_from_mib = -1;
    if (is_unerased) {
      record.survivor = marked_kib > 0 ? Survivor::primary : Survivor::none;
    } else {
      known.compared_at_ms = wall.millis;
      known.differing_kib = std::max(known.differing_kib, marked_kib);
    }
  }
}

void note_new_space(Resource& record, const Observation& seen, std::int64_t from_mib) {
  if (record.integrity.unerased_from_mib < 0 &&
      ((seen.primary && seen.primary->setup.is_in_group) ||
       (seen.standby && seen.standby->setup.is_in_group))) {
    record.integrity.unerased_from_mib = from_mib;
  }
}

void decide_copies(Resource& record, const Observation& seen, Bug bug) {
  note_differences(record, seen, bug);
  const bool leads =
      is_working(seen.primary) && is_up_to_date(seen.primary) && !record.keeps_both_versions();
  const bool rebuilds = leads && seen.spare && is_rebuild_due(seen) && bug != Bug::never_rebuilds;
  if (record.survivor != Survivor::none) {
    finish_fencing(record, seen, bug);
  } else if (record.sync == Sync::stale) {
    if (rebuilds && seen.spare) {
      record.former.insert(record.standby.id);
      record.standby = *seen.spare;
      record.standby.copy = record.epoch + 1;
      record.former.erase(record.standby.id);
    } else if (leads && has_link(seen.primary, Link::standalone) && seen.standby &&
               has_link(seen.standby, Link::standalone) && is_behind(seen.standby->device.disk) &&
               !seen.standby->device.is_primary &&
               seen.standby->setup.copy == record.standby.copy) {
      record.sync = Sync::syncing;
    }
  } else if (can_take_over(record, seen, bug) && has_primary_ended(record, seen)) {
    record.survivor = Survivor::standby;
  } else if (rebuilds || must_work_alone(record, seen)) {
    record.survivor = Survivor::primary;
  } else if (seen.primary && seen.standby &&
             (record.integrity.comparison == 0 || seen.standby->setup.is_attached)) {  // its marks
    const bool are_equal = has_link(seen.primary, Link::connected) && is_up_to_date(seen.standby) &&
                           seen.primary->device.peer_disk == Disk::up_to_date &&
                           (is_up_to_date(seen.primary) || is_diskless(seen));
    // An interrupted comparison begins again now, and the user has not chosen for what it finds.
    if (are_equal && record.sync == Sync::syncing && record.integrity.comparison != 0 &&
        !record.keeps_both_versions() && seen.primary->device.out_of_sync_kib == 0) {
      record.integrity.differing_kib = 0;
      record.integrity.kept.clear();
    }
    record.sync = are_equal ? Sync::current : Sync::syncing;
  }
}

// The other copy may have the block right, and a repair would overwrite that.
void follow_errors(Resource& record, const Files& files) {
  Integrity& known = record.integrity;
  if (files.has_errors && !known.has_errors && known.differing_kib == 0) {
    known.comparison = record.epoch + 1;  // one that runs may have passed that block
    known.unerased_from_mib = -1;
  }
  known.has_errors = files.has_errors;
  known.repair = files.repair == known.repair ? 0 : known.repair;
}

void follow_files(Resource& record, const Files& files, const Observation& seen) {
  follow_errors(record, files);
  std::erase_if(record.volumes, [&](const auto& one) {
    const bool stays_local = one.second == Content::to_import && record.stage == Stage::serving &&
                             !files.volumes.contains(one.first);
    return !seen.used.contains(one.first) &&
           (one.second == Content::to_create || stays_local ||
            (one.second == Content::ready && files.removed.contains(one.first)));
  });
  // In any other stage, a task may have written to an original since.
  const bool has_all = record.stage == Stage::importing &&
                       std::ranges::includes(files.imported, record.names(Content::to_import));
  for (auto& [name, content] : record.volumes) {
    const bool is_imported = has_all && content == Content::to_import;
    content = files.volumes.contains(name) || is_imported                 ? Content::ready
              : content == Content::ready && files.removed.contains(name) ? Content::to_create
                                                                          : content;
  }
  const std::int64_t needed = files.used_mib + files.import_mib;
  const std::int64_t wanted = needed * 2 > record.size_mib ? needed * 3 : 0;
  const std::int64_t size =
      std::min({std::max(wanted, seen.size_mib_wanted), seen.size_mib_allowed, size_mib_max});
  if (size >= record.size_mib + size_mib_min && record.sync == Sync::current &&
      files.size_mib >= record.size_mib && record.integrity.comparison == 0 && !files.has_errors) {
    note_new_space(record, seen, std::exchange(record.size_mib, size));
  }
  if (record.volumes.empty() || (record.stage == Stage::exporting && files.is_exported)) {
    record.stage = Stage::deleting;
  } else if (is_export_abandoned(record, files)) {
    record.stage = Stage::serving;
    record.is_ending = false;
  } else if (record.stage == Stage::importing &&
             (record.names(Content::to_import).empty() || files.has_failed_copy)) {
    record.stage = Stage::serving;
  }
}

// What it has to do next, for which its users must stop; else `serving`.
Stage due_stage(const Resource& record, const Files& files, const Observation& seen) {
  if (record.is_ending && std::ranges::includes(files.volumes, record.names(Content::ready))) {
    return Stage::exporting;
  }
  if (!record.names(Content::to_import).empty()) {
    const bool fits =
        files.import_mib > 0 && (files.used_mib + files.import_mib) * 10 <= files.size_mib * 9;
    const bool is_clear = files.imported.empty() && !files.is_copying;  // of an earlier attempt
    return fits && is_clear && seen.may_import && record.sync == Sync::current ? Stage::importing
                                                                               : Stage::serving;
  }
  // After a switchover, only the new primary's version could be kept without a loss.
  const Integrity& known = record.integrity;
  const bool switches = known.differing_kib == 0
                            ? seen.wants_switch
                            : known.kept == record.standby.id && known.comparison == 0;
  return (switches || is_diskless(seen)) && can_take_over(record, seen, Bug::none)
             ? Stage::releasing
             : Stage::serving;
}

}  // namespace

Decision decide(const Resource& record, const Observation& seen, Bug bug) {
  Decision decision{record};
  Resource& next = decision.next;
  const bool is_mounted =
      seen.primary && is_working(seen.primary) && seen.primary->files.is_mounted;
  if (record.stage == Stage::creating) {
    const bool is_made = is_mounted && is_standby_useful(record, seen) &&
                         seen.primary->setup.links == record.names();
    next.stage = record.is_ending                   ? Stage::deleting
                 : is_made                          ? Stage::serving
                 : seen.unchanged >= stage_patience ? Stage::deleting
                                                    : Stage::creating;
    if (next.stage == Stage::serving) {
      note_new_space(next, seen, 0);
    }
    return decision;
  }
  if (record.stage == Stage::deleting) {
    return decision;
  }
  decide_copies(next, seen, bug);
  if (next.stage == Stage::releasing && next.survivor == Survivor::none &&
      (next.sync != Sync::current || seen.standby_silent >= failover_after ||
       seen.unchanged >= stage_patience)) {
    next.stage = Stage::serving;
  }
  Stage due = next.stage;
  if (next == record && record.survivor == Survivor::none && seen.primary && is_mounted) {
    follow_files(next, seen.primary->files, seen);
    if (next == record && record.sync == Sync::current && has_link(seen.primary, Link::connected) &&
        is_up_to_date(seen.primary)) {
      follow_comparison(next, *seen.primary, seen.wall);
    }
    if (next == record && record.stage == Stage::serving) {
      due = due_stage(record, seen.primary->files, seen);
      next.stage = seen.has_users ? next.stage : due;
    }
  }
  decision.stops_users =
      due != Stage::serving || record.stage != Stage::serving || record.integrity.repair != 0;
  return decision;
}

bool is_standby_useful(const Resource& record, const Observation& seen) {
  return seen.standby && has_link(seen.standby, Link::connected) &&
         seen.standby->device.disk > Disk::failed && seen.standby->setup.links == record.names();
}

bool is_rebuild_due(const Observation& seen) {
  const bool is_futile =
      seen.standby && (has_link(seen.standby, Link::connected) ||
                       seen.standby->device.disk == Disk::failed || !seen.standby->error.empty());
  return seen.standby_useless >= seen.rebuild_after ||
         ((is_futile || seen.needs_spare) && seen.standby_useless >= urgent_rebuild_after);
}

bool needs_other_port(const Resource& record, const Observation& seen) {
  return record.sync == Sync::syncing && record.survivor == Survivor::none && seen.primary &&
         seen.standby &&
         (seen.primary->device.cannot_connect || seen.standby->device.cannot_connect);
}

bool is_available(const Resource& record, const Observation& seen, const std::string& volume) {
  if (record.volumes.at(volume) == Content::to_import) {
    return record.stage <= Stage::serving && !(seen.primary && seen.primary->files.is_copying);
  }
  return record.volumes.at(volume) == Content::ready && record.stage == Stage::serving &&
         seen.primary && is_working(seen.primary) && seen.primary->setup.is_open &&
         (seen.primary->setup.is_aliased || seen.primary->files.volumes.contains(volume));
}

Resource forced_onto(Resource record, const std::string& node) {
  if (record.standby.id == node) {
    std::swap(record.primary, record.standby);
    // These stay local volumes of the former primary.
    std::erase_if(record.volumes, [](const auto& one) { return one.second == Content::to_import; });
    record.stage = Stage::serving;
    record.integrity.repair = 0;
  }
  record.sync = Sync::stale;
  record.survivor = Survivor::none;
  record.stage = record.stage == Stage::releasing ? Stage::serving : record.stage;
  return record;
}

Resource forced_back_onto(Resource record, const Member& former) {
  record.former.erase(former.id);
  record.former.insert(record.primary.id);
  record.primary = std::exchange(record.standby, former);
  record.primary.copy = record.epoch + 1;
  return forced_onto(record, former.id);
}

bool may_be_restored(const Resource& record, std::int64_t zxid_epoch) {
  return zxid_epoch - record.zxid_epoch >= zxid_epochs_skipped;
}

bool needs_new_epoch(const Resource& record, std::int64_t zxid_epoch) {
  return may_be_restored(record, zxid_epoch + zxid_epochs_skipped / 2);
}

Resource with_next_epoch(Resource record, std::int64_t zxid_epoch, std::int64_t rival_epoch) {
  record.epoch = std::max({record.epoch + 1, rival_epoch + 1, zxid_epoch << zxid_epoch_shift});
  record.zxid_epoch = zxid_epoch;
  return record;
}

bool is_newer(const Resource& stored, const Resource& record) {
  return !descends_from(record, stored) && descends_from(stored, record);
}

bool overrules(const Resource& record, const Resource& stored) {
  return stored.epoch >= record.epoch && stored != record && !is_newer(stored, record);
}

bool have_diverged(const StoredRecords& by_node) {
  const Resource* newest = nullptr;
  for (const auto& [node, stored] : by_node) {
    if (stored.has_member(node) && (newest == nullptr || is_newer(stored, *newest))) {
      newest = &stored;
    }
  }
  return std::ranges::any_of(by_node, [newest](const auto& one) {
    return one.second.has_member(one.first) && !descends_from(*newest, one.second);
  });
}

bool confirm(Resource* record, const StoredRecords& by_node) {
  if (have_diverged(by_node)) {
    return false;
  }
  const bool has_both =
      by_node.contains(record->primary.id) && by_node.contains(record->standby.id);
  for (const auto& [node, stored] : by_node) {
    // The backup may have a record that no node has heard of.
    const bool replaces = has_both && stored.has_member(node) && !descends_from(*record, stored);
    if (stored.name_space == record->name_space && (replaces || is_newer(stored, *record))) {
      *record = stored;
      return false;
    }
  }
  const auto agrees = [&](const std::string& node) {
    // A member that has deleted its copy was replaced, by a record that others have.
    const bool may_be_new = record->stage == Stage::creating || record->stage == Stage::deleting ||
                            (record->sync == Sync::stale && node == record->standby.id);
    const Resource& stored = by_node.at(node);
    return (stored.epoch != 0 && descends_from(*record, stored)) ||
           (may_be_new && !stored.has_member(node));
  };
  return has_both && agrees(record->primary.id) && agrees(record->standby.id);
}

const Resource& record_for(const std::string& node, const Resource& record,
                           const StoredRecords& by_node) {
  const auto own = by_node.find(node);
  return own != by_node.end() && own->second.has_member(node) &&
                 own->second.name_space == record.name_space && !descends_from(record, own->second)
             ? own->second
             : record;
}

}  // namespace synod::replication
