// DRBD 8.4 on a few machines, as far as the decisions rely on it. drbd_trace.txt compares it
// with the real one.
#pragma once

#include <algorithm>
#include <array>
#include <utility>

#include "orchestration/replication/core/member.h"

namespace synod::replication {

struct ModelMachine {
  std::string id;
  bool is_on = true;
  bool has_bad_disk = false;
  Copy copy = {};
  // Durable.
  Resource stored = {};
  std::set<int> writes = {};
  Disk flags = Disk::inconsistent;
  int block = 0;           // the version of one that no task writes
  bool is_marked = false;  // that block, by a comparison
  // Of its connection.
  std::string peer = {};
  bool discards = false;
  bool is_target = false;
  bool has_waiting_write = false;
};

class DrbdModel {
 public:
  std::array<ModelMachine, 3> machines = {{{"0"}, {"1"}, {"2"}}};
  std::set<std::pair<std::string, std::string>> cut;  // one way
  std::set<int> acknowledged;
  std::string violation;
  bool may_overwrite = false;  // the marked block
  bool has_errors = false;     // the file system

  ModelMachine& at(const std::string& id) { return machines.at(std::stoul(id)); }

  void power_off(ModelMachine& one) {
    const Setup durable = one.copy.setup;
    one.copy = {.setup = {durable.epoch, durable.copy, durable.size_mib}};
    one.is_on = one.has_waiting_write = false;
  }

  // A task writes, and waits for the flush.
  void write(ModelMachine& one) {
    Device& device = one.copy.device;
    if (!one.copy.setup.is_open) {
      return;
    }
    ModelMachine* peer = live_peer(one);
    one.has_waiting_write = device.is_frozen || (device.link == Link::connected && peer == nullptr);
    if (one.has_waiting_write) {
      return;
    }
    const ModelMachine* source = nullptr;
    ++last_write_;
    for (ModelMachine* to : {peer, &one}) {
      if (to != nullptr && to->has_bad_disk) {
        to->copy.device.disk = Disk::failed;
      } else if (to != nullptr && to->copy.device.disk != Disk::failed) {
        to->writes.insert(last_write_);
        source = to->copy.device.disk == Disk::up_to_date ? to : source;
      }
    }
    if (source != nullptr) {
      if (!std::ranges::includes(source->writes, acknowledged)) {
        violation = "a primary lacks an acknowledged write";
      }
      acknowledged.insert(last_write_);
    }
  }

  // The kernel notices something, or makes progress. Each side does so at its own time.
  void run_kernel(ModelMachine& one) {
    one.copy.files.has_errors = has_errors && one.copy.files.is_mounted;
    Device& device = one.copy.device;
    if (const ModelMachine* peer = live_peer(one)) {
      device.peer_disk = peer->copy.device.disk;
      compare(one, at(one.peer));
      if (one.is_target && device.disk != Disk::failed && device.peer_disk == Disk::up_to_date) {
        copy_block(at(one.peer), one);
        one.writes = peer->writes;
        one.is_target = false;
        set_disk(one, Disk::up_to_date);
      }
    } else if (device.link == Link::connected) {
      lose_link(one, Link::connecting);
    } else if (reaches_peer(one, Link::connecting)) {
      shake_hands(one, at(one.peer));
    }
  }

  void perform(ModelMachine& one, Step step, const Resource& record) {
    Device& device = one.copy.device;
    Setup& setup = one.copy.setup;
    switch (step) {
      case Step::record: setup.epoch = (one.stored = record).epoch; break;
      case Step::remove: one = {one.id, true, one.has_bad_disk}; break;
      case Step::create:
        check_consent(one.is_marked && record.integrity.differing_kib > 0);
        one = {one.id, true, one.has_bad_disk, {}, record};
        setup = {record.epoch,
                 (record.primary.id == one.id ? record.primary : record.standby).copy};
        break;
      case Step::attach:
        setup.is_attached = !one.has_bad_disk;
        device = one.has_bad_disk ? Device() : Device{Link::standalone, one.flags};
        mark(one, one.is_marked);
        break;
      case Step::link: setup.links = record.names(); break;
      case Step::connect:
      case Step::connect_discarding:
        one.peer = (record.primary.id == one.id ? record.standby : record.primary).id;
        one.discards = step == Step::connect_discarding;
        device.link = Link::connecting;
        break;
      case Step::disconnect: lose_link(one, Link::standalone); break;
      case Step::outdate: set_disk(one, Disk::outdated); break;
      case Step::skip_first_sync:
        set_disk(one, Disk::up_to_date);
        set_disk(at(one.peer), Disk::up_to_date);
        break;
      case Step::promote:
        device.is_primary = live_peer(one) != nullptr && !at(one.peer).copy.device.is_primary;
        break;
      case Step::force_promote:
        set_disk(one, Disk::up_to_date);
        device.is_primary = true;
        break;
      case Step::resume:
        device.is_frozen = false;
        if (one.has_waiting_write) {
          write(one);
        }
        break;
      case Step::open: setup.is_open = true; break;
      case Step::pause: setup.is_paused = true; break;
      case Step::unpause: setup.is_paused = false; break;
      case Step::evict: setup.is_open = setup.is_paused = one.has_waiting_write = false; break;
      case Step::demote: device.is_primary = one.copy.files.is_mounted; break;
      case Step::format: one.writes.clear(); [[fallthrough]];
      case Step::mount:
        one.copy.files = {.is_mounted = device.is_primary, .volumes = record.names()};
        break;
      case Step::fsck:
        violation = setup.is_open ? "a file system is repaired below its tasks" : violation;
        has_errors = false;
        one.copy.files = {.is_mounted = device.is_primary,
                          .volumes = record.names(),
                          .repair = record.integrity.repair};
        break;
      case Step::verify:
        one.copy.files.comparison = live_peer(one) == nullptr ? 0 : record.integrity.comparison;
        one.copy.files.is_compared = false;
        break;
      case Step::unmount: one.copy.files = {}; break;
      default: violation = std::string("unexpected step ") + to_string(step);
    }
  }

  bool has_complete_copy() const {
    return acknowledged.empty() || std::ranges::any_of(machines, [&](const ModelMachine& one) {
             return one.flags != Disk::inconsistent &&
                    std::ranges::includes(one.writes, acknowledged);
           });
  }

 private:
  static void mark(ModelMachine& one, bool is_marked) {
    one.is_marked = is_marked;
    one.copy.device.out_of_sync_kib = is_marked ? 4 : 0;
  }

  // It finds the block at one time, and ends at a later one.
  static void compare(ModelMachine& one, ModelMachine& peer) {
    Files& files = one.copy.files;
    if (files.comparison == 0 || files.is_compared || one.copy.device.disk != Disk::up_to_date ||
        peer.copy.device.disk != Disk::up_to_date) {
      return;
    }
    if (one.block != peer.block && !(one.is_marked && peer.is_marked)) {
      mark(one, true);
      mark(peer, true);
    } else {
      files.is_compared = true;
      files.is_verify_due = false;
    }
  }

  void check_consent(bool is_needed) {
    if (is_needed && !may_overwrite) {
      violation = "a block that was found to differ is overwritten without consent";
    }
  }

  void copy_block(ModelMachine& source, ModelMachine& target) {
    check_consent(source.is_marked && target.is_marked && source.block != target.block);
    if (source.is_marked || target.is_marked || target.writes.empty()) {
      target.block = source.block;
    }
    mark(source, false);
    mark(target, false);
  }

  static void set_disk(ModelMachine& one, Disk disk) {
    if (one.copy.device.disk > Disk::failed) {
      one.copy.device.disk = disk;
      one.flags = std::min(disk, Disk::consistent);
    }
  }

  // It does not freeze if it knew its peer to be behind.
  static void lose_link(ModelMachine& one, Link link) {
    Device& device = one.copy.device;
    one.copy.files.comparison = 0;
    if (std::exchange(device.link, link) == Link::connected && !is_behind(device.peer_disk)) {
      device.peer_disk = Disk::unknown;
      device.is_frozen = device.is_primary;
    }
  }

  bool reaches_peer(const ModelMachine& one, Link link) {
    return one.copy.device.link == link && at(one.peer).copy.device.link == link &&
           at(one.peer).peer == one.id && !cut.contains({one.id, one.peer}) &&
           !cut.contains({one.peer, one.id});
  }
  ModelMachine* live_peer(const ModelMachine& one) {
    return reaches_peer(one, Link::connected) ? &at(one.peer) : nullptr;
  }

  // What DRBD reads from its generation identifiers.
  static bool takes_from(const ModelMachine& one, const ModelMachine& other) {
    if (one.flags == Disk::inconsistent || other.flags == Disk::inconsistent) {
      return other.flags != Disk::inconsistent;
    }
    return !std::ranges::includes(one.writes, other.writes) &&
           (one.discards || std::ranges::includes(other.writes, one.writes));
  }

  static bool admits_diskless(Device& primary, Device& standby) {
    if (!primary.is_primary || primary.disk != Disk::up_to_date || standby.is_primary ||
        standby.disk != Disk::failed) {
      return false;
    }
    primary = {Link::connected, Disk::up_to_date, Disk::failed, true};
    standby = {Link::connected, Disk::failed, Disk::up_to_date};
    return true;
  }

  static void shake_hands(ModelMachine& a, ModelMachine& b) {
    if (admits_diskless(a.copy.device, b.copy.device) ||
        admits_diskless(b.copy.device, a.copy.device)) {
      return;
    }
    // A copy that was outdated gets the marked blocks even if it has missed no write.
    const auto is_target = [](const ModelMachine& one, const ModelMachine& other) {
      return takes_from(one, other) ||
             (one.discards && one.writes == other.writes && other.flags == Disk::consistent &&
              (one.is_marked || other.is_marked));
    };
    a.is_target = is_target(a, b);
    b.is_target = is_target(b, a);
    const auto refuses = [](const ModelMachine& one, const ModelMachine& other) {
      return one.copy.device.disk == Disk::failed ||
             (one.copy.device.is_primary && (one.is_target || other.copy.device.is_primary));
    };
    if (refuses(a, b) || refuses(b, a) || (a.is_target == b.is_target && a.writes != b.writes)) {
      a.copy.device.link = b.copy.device.link = Link::standalone;
      return;
    }
    for (ModelMachine* one : {&a, &b}) {
      set_disk(*one, one->is_target || one->flags == Disk::inconsistent ? Disk::inconsistent
                                                                        : Disk::up_to_date);
      one->copy.device.link = Link::connected;
      one->copy.device.is_frozen = one->discards = false;
    }
    a.copy.device.peer_disk = b.copy.device.disk;
    b.copy.device.peer_disk = a.copy.device.disk;
  }

  int last_write_ = 0;
};

}  // namespace synod::replication
