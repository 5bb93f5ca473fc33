// `synod data verify|dump|repair|recover --dir D`: what a coordinator left on a disk, while it is
// not running. Reads what is there and says it in plain words; `repair` makes a damaged log whole
// where the node's own snapshots allow it, and never removes anything.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "cli/data/data_owner.h"
#include "cli/data/recover.h"
#include "coordination/coordinator/journal/log_repair.h"
#include "coordination/coordinator/messages/log_records.h"
#include "coordination/storage/log_salvage.h"
#include "coordination/storage/snapshot_file.h"
#include "platform/json/value.h"
#include "platform/machine/machine.h"
#include "platform/ports/entropy.h"
#include "server/config/commands.h"
#include "server/config/escaped_output.h"
#include "server/config/flags.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr int exit_sound = 0;
constexpr int exit_damaged = 1;

struct DataPlace {
  std::string log;
  std::string snapshots;
};

struct SnapshotFinding {
  std::string file;
  Slot slot;
  std::uint64_t chain = 0;
  std::string damage;  // empty: sound from end to end
};

struct SlotRange {
  Slot first;
  Slot last;
};

struct DataFindings {
  storage::LogState state;
  std::vector<storage::LogGap> gaps;
  bool certain = true;
  Slot readable_first;                     // 0: nothing is
  std::vector<SlotRange> unreadable;       // behind the newest sound snapshot
  std::vector<SnapshotFinding> snapshots;  // newest first
  std::optional<SnapshotFinding> covers;   // the newest sound one
  bool in_use = false;

  // Snapshots, and no log that goes with them.
  bool log_lost() const { return state.last == Slot() && !snapshots.empty(); }
  bool sound() const {
    return !log_lost() && gaps.empty() && certain && unreadable.empty() &&
           std::all_of(snapshots.begin(), snapshots.end(),
                       [](const SnapshotFinding& s) { return s.damage.empty(); });
  }
};

SnapshotFinding look_at_snapshot(ports::Disk& disk, const std::string& directory,
                                 const std::string& name) {
  SnapshotFinding finding{name, *storage::snapshot_slot(name), 0, ""};
  const auto check = [&]() -> Status {
    SYNOD_TRY_ASSIGN(auto file, disk.open(directory + "/" + name, ports::OpenMode::read));
    storage::SnapshotDecoder decoder(*file, name, true);
    SYNOD_TRY_ASSIGN(const storage::SnapshotId id, decoder.header());
    finding.chain = id.chain;
    for (;;) {
      SYNOD_TRY_ASSIGN(const Bytes content, decoder.next());
      if (content.empty()) {
        return {};
      }
    }
  };
  if (Status checked = check(); !checked) {
    finding.damage = checked.error().message;
  }
  return finding;
}

// Slots that cannot be read, or do not follow from the ones before.
Status find_unreadable(storage::LogSalvage& salvage, DataFindings& findings) {
  const Slot start = findings.covers.has_value() ? findings.covers->slot : Slot();
  std::optional<std::uint64_t> chain =
      findings.covers.has_value() ? findings.covers->chain : std::uint64_t{0};
  for (Slot slot = start.next(); slot <= salvage.state().last; slot = slot.next()) {
    SYNOD_TRY_ASSIGN(const auto value, salvage.value(slot));
    bool good = value.has_value();
    if (good && chain.has_value()) {
      const auto entry = coordinator::decode_entry(value->bytes);
      good =
          entry && paxos::chain_after(paxos::Chain(*chain), slot, *entry).value() == value->chain;
    }
    chain = good ? std::optional<std::uint64_t>(value->chain) : std::nullopt;
    if (!good && !findings.unreadable.empty() && findings.unreadable.back().last.next() == slot) {
      findings.unreadable.back().last = slot;
    } else if (!good) {
      findings.unreadable.push_back(SlotRange{slot, slot});
    }
  }
  return {};
}

Result<DataFindings> look(ports::Disk& disk, const DataPlace& place) {
  DataFindings findings;
  SYNOD_TRY_ASSIGN(const bool any_snapshots, disk.exists(place.snapshots));
  if (any_snapshots) {
    SYNOD_TRY_ASSIGN(auto names, disk.list(place.snapshots));
    std::reverse(names.begin(), names.end());
    for (const std::string& name : names) {
      if (storage::snapshot_slot(name).has_value()) {
        findings.snapshots.push_back(look_at_snapshot(disk, place.snapshots, name));
      }
    }
  }
  SYNOD_TRY_ASSIGN(storage::LogSalvage salvage, storage::LogSalvage::read(disk, place.log));
  findings.state = salvage.state();
  findings.gaps = salvage.gaps();
  findings.certain = salvage.certain();
  findings.readable_first = salvage.next_readable(findings.state.base.next()).value_or(Slot());
  for (const SnapshotFinding& snapshot : findings.snapshots) {
    if (snapshot.damage.empty() && snapshot.slot <= findings.state.last) {
      findings.covers = snapshot;
      break;
    }
  }
  SYNOD_TRY(find_unreadable(salvage, findings));
  return findings;
}

std::string text_of(const SlotRange& range) {
  return range.first == range.last
             ? fmt::format("slot {}", range.first.value())
             : fmt::format("slots {}-{}", range.first.value(), range.last.value());
}

std::string text_of(const storage::Ballot& ballot) {
  return fmt::format("{}.{}", ballot.round, ballot.node.value());
}

void say_in_words(const DataPlace& place, const DataFindings& f) {
  const storage::LogState& s = f.state;
  std::string out =
      fmt::format("log {}: slots {}-{}, committed through {}, promised {}, adopted {}\n", place.log,
                  f.readable_first.value(), s.last.value(), s.chosen.value(), text_of(s.promised),
                  text_of(s.adopted));
  if (s.identity.has_value()) {
    out +=
        fmt::format("server {} of cluster {:016x}, incarnation {:016x}\n", s.identity->node.value(),
                    s.identity->cluster.value(), s.identity->incarnation.value());
  }
  for (const SnapshotFinding& snapshot : f.snapshots) {
    out += fmt::format("snapshot of slot {}: {}\n", snapshot.slot.value(),
                       snapshot.damage.empty() ? "sound" : "damaged: " + snapshot.damage);
  }
  for (const storage::LogGap& gap : f.gaps) {
    out += fmt::format("damaged: {} at {}: {}\n", gap.file, gap.offset, gap.reason);
  }
  for (const SlotRange& range : f.unreadable) {
    out += fmt::format("missing: {} cannot be read here\n", text_of(range));
  }
  if (!f.certain) {
    out +=
        "doubtful: the end of the log may be lost; on start the server reports this to its peers "
        "and votes only after they have answered\n";
  }
  if (f.in_use) {
    out += "a coordinator is using this directory: a write in progress may look torn\n";
  }
  if (f.sound()) {
    out += "sound\n";
  } else if (f.log_lost()) {
    out +=
        "damaged: the log is missing and only snapshots are left. Start the server to fetch the "
        "state from its peers; if all have lost their logs, or it is standalone: synod data "
        "recover\n";
  } else if (!f.unreadable.empty()) {
    out +=
        "damaged: start the server to fetch the missing data from its peers; a standalone server "
        "will not serve\n";
  } else {
    out +=
        "damaged: nothing is lost; the server repairs this when it starts, or now: synod data "
        "repair\n";
  }
  stdio::print("{}", out);
}

void say_as_json(const DataFindings& f) {
  Json::Array snapshots;
  for (const SnapshotFinding& snapshot : f.snapshots) {
    snapshots.push_back(Json::object({{"file", snapshot.file},
                                      {"slot", Json(snapshot.slot.value())},
                                      {"sound", snapshot.damage.empty()},
                                      {"damage", snapshot.damage}}));
  }
  Json::Array gaps;
  for (const storage::LogGap& gap : f.gaps) {
    gaps.push_back(
        Json::object({{"file", gap.file}, {"offset", Json(gap.offset)}, {"reason", gap.reason}}));
  }
  Json::Array missing;
  for (const SlotRange& range : f.unreadable) {
    missing.push_back(
        Json::object({{"first", Json(range.first.value())}, {"last", Json(range.last.value())}}));
  }
  const Json report = Json::object({{"sound", f.sound()},
                                    {"doubtful", !f.certain},
                                    {"in_use", f.in_use},
                                    {"last_slot", Json(f.state.last.value())},
                                    {"chosen_slot", Json(f.state.chosen.value())},
                                    {"promised", text_of(f.state.promised)},
                                    {"adopted", text_of(f.state.adopted)},
                                    {"damage", Json(std::move(gaps))},
                                    {"missing", Json(std::move(missing))},
                                    {"snapshots", Json(std::move(snapshots))}});
  stdio::println("{}", json::to_pretty_string(report));
}

Result<int> verify(ports::Disk& disk, const DataPlace& place, bool json) {
  const auto lock = disk.lock(place.log);
  SYNOD_TRY_ASSIGN(DataFindings findings, look(disk, place));
  findings.in_use = !lock && lock.error().code == ErrorCode::busy;
  json ? say_as_json(findings) : say_in_words(place, findings);
  return findings.sound() ? exit_sound : exit_damaged;
}

Result<int> repair(machine::Machine& machine, const DataPlace& place, bool json) {
  ports::Disk& disk = machine.disk();
  SYNOD_TRY_ASSIGN(const auto lock, disk.lock(place.log));
  SYNOD_TRY_ASSIGN(const DataFindings before, look(disk, place));
  if (before.log_lost() || !before.unreadable.empty() || (before.gaps.empty() && before.sound())) {
    json ? say_as_json(before) : say_in_words(place, before);
    return before.sound() ? exit_sound : exit_damaged;
  }
  SYNOD_TRY_ASSIGN(auto snapshots, storage::SnapshotStore::open(disk, place.snapshots, {}));
  if (!before.gaps.empty()) {
    SYNOD_TRY_ASSIGN(auto repairing, coordinator::LogRepair::begin(disk, place.log, *snapshots));
    if (repairing->needs().has_value()) {
      return Error{ErrorCode::corrupt, "more data became unreadable during the repair"};
    }
    SYNOD_TRY(repairing->finish(machine.main_lane().entropy().next()));
    stdio::println(stderr, "the damaged segments are kept in {}.damaged-*", place.log);
  }
  for (const SnapshotFinding& snapshot : before.snapshots) {
    if (!snapshot.damage.empty()) {
      SYNOD_TRY(snapshots->set_aside(snapshot.slot));
      stdio::println(stderr, "{} is kept as {}.damaged", snapshot.file, snapshot.file);
    }
  }
  SYNOD_TRY_ASSIGN(const DataFindings after, look(disk, place));
  json ? say_as_json(after) : say_in_words(place, after);
  return after.sound() || (after.gaps.empty() && !after.certain) ? exit_sound : exit_damaged;
}

Result<int> dump(ports::Disk& disk, const DataPlace& place, bool json) {
  SYNOD_TRY_ASSIGN(const std::string text, storage::describe_log(disk, place.log, true));
  if (json) {
    stdio::println("{}", json::to_pretty_string(Json::object({{"log", text}})));
  } else {
    stdio::print("{}", text);
  }
  return exit_sound;
}

// `snapshots`: dataDir, if `dir` is another dataLogDir.
Result<int> recover(machine::Machine& machine, const DataPlace& place, const std::string& dir,
                    const std::string& snapshots, const RecoverOptions& options) {
  return recover_data(machine, snapshots.empty() ? dir : snapshots, {place.log, place.snapshots},
                      options);
}

// dataDir or dataLogDir as zoo.cfg names them, or what lies in them.
Result<DataPlace> find_place(ports::Disk& disk, const std::string& dir, std::string snapshots,
                             bool recovers) {
  DataPlace place{dir + "/log", snapshots.empty() ? dir + "/snapshots" : snapshots + "/snapshots"};
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(place.log));
  SYNOD_TRY_ASSIGN(const bool snapshots_there, disk.exists(place.snapshots));
  // A recovery may have been interrupted just there; or the log is lost.
  if (!there && !snapshots_there && !recovers) {
    return Error{
        ErrorCode::not_found,
        fmt::format("{} is not a coordinator's dataLogDir: it has no directory `log`", dir)};
  }
  return place;
}

}  // namespace

int data_main(const std::vector<std::string>& arguments) {
  std::string dir;
  std::string snapshots;
  std::string output = "text";
  RecoverOptions recovery;
  std::vector<std::string> rest;
  Flags flags("data");
  flags.text("dir=DIR", &dir, "dataDir of zoo.cfg, or dataLogDir if that differs");
  flags.text("snapshots=DIR", &snapshots, "dataDir, if --dir is a separate dataLogDir");
  flags.text("output=text|json", &output, "text or json");
  flags.number("id", &recovery.id, "recover: this server's ID, if its log does not record it");
  flags.text("members=ID,...", &recovery.members,
             "recover: server IDs of the new ensemble, such as 1,2,3 (default: this server only)");
  flags.toggle("yes", &recovery.yes, "recover: proceed even though writes may be lost");
  flags.rest("VERB", &rest, "");
  flags.footer(
      "recover reports what may be lost and proceeds only with --yes. The old files are kept.");
  if (const auto exit = flags.parse(arguments)) {
    return *exit;
  }
  const std::string& what = rest.front();
  if (dir.empty() || (output != "text" && output != "json")) {
    stdio::print(stderr, "{}",
                 dir.empty() ? "synod data: --dir=DIR is required: the dataDir of a zoo.cfg\n"
                             : "synod data: --output must be text or json\n");
    return exit_usage;
  }
  machine::Machine machine({.log_path = "", .others = machine::Others::nothing});
  const auto done = [&]() -> Result<int> {
    SYNOD_TRY_ASSIGN(const DataPlace place,
                     find_place(machine.disk(), dir, snapshots, what == "recover"));
    const bool json = output == "json";
    return what == "verify"   ? verify(machine.disk(), place, json)
           : what == "dump"   ? dump(machine.disk(), place, json)
           : what == "repair" ? leave_to_owner({dir, snapshots}, repair(machine, place, json))
                              : leave_to_owner({dir, snapshots},
                                               recover(machine, place, dir, snapshots, recovery));
  }();
  if (!done) {
    stdio::println(stderr, "synod data: {}", done.error().message);
    return done.error().code == ErrorCode::not_found ? exit_usage : exit_failed;
  }
  return *done;
}

}  // namespace synod::cli
