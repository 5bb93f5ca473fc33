// A DRBD resource with two copies: one file system that holds named volumes which share a node.
//
// Source  docs/formats/volumes.md.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace synod::replication {

// A resource's number is its TCP port. Each node prefers it as the device's minor number.
inline constexpr std::int64_t first_number = 17000;
inline constexpr std::int64_t numbers = 1000;
inline constexpr std::int64_t size_mib_min = 64;
inline constexpr std::int64_t size_mib_max = 1 << 20;  // the metadata file is made for this

struct Member {
  std::string id = {};  // the agent's
  std::string name = {};
  std::string host = {};
  std::int64_t copy = 0;  // the epoch at which it was added; a node discards any other copy

  friend bool operator==(const Member&, const Member&) = default;
};

enum class Stage : std::uint8_t { creating, serving, importing, releasing, exporting, deleting };

// Of the standby.
enum class Sync : std::uint8_t {
  current,  // it may take over
  syncing,  // the copies connect; the primary freezes if it loses an up-to-date peer
  stale,    // the primary works alone
};

// The copy that is asked to disconnect, and to prove that it is up to date.
enum class Survivor : std::uint8_t { none, primary, standby };

enum class Content : std::uint8_t { to_create, to_import, ready };

// What is known about damage. A node or leader of 0.8.0 drops all of it from a record.
struct Integrity {
  std::int64_t comparison = 0;      // the epoch in which the running one was ordered
  std::int64_t compared_at_ms = 0;  // when the last one ended
  std::int64_t differing_kib = 0;
  std::string kept = {};  // the node whose version of these blocks a user has chosen
  // From here on, the copies have never been equal, because LVM does not erase. -1: nowhere.
  std::int64_t unerased_from_mib = -1;
  bool has_errors = false;  // of the file system
  std::int64_t repair = 0;  // the epoch in which a user has asked to correct them

  friend bool operator==(const Integrity&, const Integrity&) = default;
};

struct Resource {
  std::string id = {};
  std::int64_t number = 0;
  std::string secret = {};
  std::string name_space = {};
  std::int64_t epoch = 0;  // rises with every change
  Stage stage = Stage::creating;
  Sync sync = Sync::syncing;
  Survivor survivor = Survivor::none;
  Member primary = {};
  Member standby = {};
  std::set<std::string> former = {};  // nodes that still have to delete a copy
  std::map<std::string, Content> volumes = {};
  std::int64_t size_mib = 0;
  bool is_ending = false;                  // its volumes are to become local ones
  std::set<std::string> synchronous = {};  // volumes in which every write is flushed
  std::int64_t zxid_epoch = 0;             // of the coordinators that stored it
  // A random word for each restore of the cluster that it has come through. Two restores of one
  // backup use the same epochs, so only this orders their records.
  std::string lineage = {};
  Integrity integrity = {};

  // A new connection would copy the primary's version of the differing blocks over the other.
  bool keeps_both_versions() const {
    return integrity.differing_kib > 0 && integrity.kept != primary.id;
  }
  bool has_member(const std::string& node) const {
    return primary.id == node || standby.id == node;
  }
  std::set<std::string> names() const;
  std::set<std::string> names(Content content) const;
  std::set<std::string> nodes() const;  // former ones too
  friend bool operator==(const Resource&, const Resource&) = default;
};

enum class Link : std::uint8_t { down, standalone, connecting, connected };
// `consistent`: it may lack writes, as far as DRBD can tell after a restart.
enum class Disk : std::uint8_t { unknown, failed, inconsistent, outdated, consistent, up_to_date };

inline bool is_behind(Disk disk) { return disk == Disk::inconsistent || disk == Disk::outdated; }

// What the kernel says.
struct Device {
  Link link = Link::down;
  Disk disk = Disk::unknown;
  Disk peer_disk = Disk::unknown;
  bool is_primary = false;
  bool is_frozen = false;
  std::int64_t out_of_sync_kib = 0;
  std::int64_t written_kib = 0;
  std::int64_t read_kib = 0;
  bool has_requests = false;
  bool is_hung = false;         // the agent has seen none of them complete for a minute
  bool cannot_connect = false;  // it gives up at once, as it does if its port is taken

  friend bool operator==(const Device&, const Device&) = default;
};

// What the node has set up. Reading and changing it never waits for the replicated device.
struct Setup {
  std::int64_t epoch = 0;  // durable; no step of an earlier one runs any more
  std::int64_t copy = 0;
  std::int64_t size_mib = 0;
  bool is_attached = false;
  bool is_open = false;  // tasks can reach the volumes
  bool is_paused = false;
  std::set<std::string> links = {};  // the names that are reserved on this node
  bool is_in_group = false;          // of LVM
  std::int64_t minor = 0;
  bool is_aliased = false;  // another namespace has one of the names, so tasks use other links
};

struct Files {
  bool is_mounted = false;
  bool is_copying = false;
  bool has_failed_copy = false;  // in this epoch
  bool is_exported = false;
  bool is_verify_due = false;
  std::int64_t size_mib = 0;
  std::int64_t used_mib = 0;
  std::int64_t import_mib = 0;  // 0: not measured
  std::set<std::string> volumes = {};
  std::set<std::string> removed = {};   // by a user
  std::set<std::string> imported = {};  // copied and verified; the originals are still in place
  std::int64_t comparison = 0;          // begun on the present connection
  bool is_compared = false;             // it has run to its end
  bool has_errors = false;
  bool lacks_volume = false;  // that the record calls ready
  std::int64_t repair = 0;    // the last one that it has done
};

struct Copy {
  Device device = {};
  Setup setup = {};
  Files files = {};
  std::string error = {};  // of a step that keeps failing
};

// The export has failed before it replaced any volume, so they can stay replicated.
bool is_export_abandoned(const Resource& record, const Files& files);

// Faults that the simulation must find.
enum class Bug : std::uint8_t {
  none,
  promotes_while_syncing,
  resumes_before_eviction,
  survivor_not_checked,
  restored_record_trusted,
  never_rebuilds,
  restores_not_told_apart,
  interrupted_comparison_ignored,
};

}  // namespace synod::replication
