#include "cli/data/archive.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "coordination/storage/retired.h"
#include "coordination/storage/snapshot_file.h"
#include "platform/json/value.h"

namespace synod::cli {
namespace {

using Json = json::Value;

constexpr int archive_format = 1;
constexpr std::size_t copy_size_bytes = 1 << 20;
constexpr std::size_t manifest_size_bytes_max = 1 << 20;
constexpr std::size_t segment_begin_size_bytes = 4096;
// The segment in use, and the one that is prepared behind it.
constexpr std::size_t segments_open = 2;
constexpr const char* manifest_name = "/backup.json";

std::string hex16(std::uint64_t number) { return fmt::format("{:016x}", number); }

std::uint64_t number_of_hex16(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number, 16);
  return number;
}

// What is zero is left out of the file, not written: a prepared segment is mostly that.
Status copy_file(ports::Disk& disk, const std::string& from, const std::string& to) {
  SYNOD_TRY_ASSIGN(auto source, disk.open(from, ports::OpenMode::read));
  const std::string part = to + ".part";
  SYNOD_TRY_ASSIGN(auto target, disk.open(part, ports::OpenMode::create));
  SYNOD_TRY(target->truncate(0));
  std::uint64_t at = 0;
  for (;;) {
    SYNOD_TRY_ASSIGN(const Bytes piece, source->read_at(at, copy_size_bytes));
    if (piece.empty()) {
      break;
    }
    if (std::any_of(piece.begin(), piece.end(), [](char c) { return c != '\0'; })) {
      SYNOD_TRY(target->write_at(at, piece));
    }
    at += piece.size();
  }
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(from));
  if (!there) {
    SYNOD_TRY(disk.remove(part));
    return Error{ErrorCode::not_found, from + ": removed while it was copied"};
  }
  SYNOD_TRY(target->truncate(at));
  SYNOD_TRY(target->flush());
  return disk.rename(part, to);
}

// Segments of one name and one log begin alike.
Status check_same_log(ports::Disk& disk, const std::string& live, const std::string& kept) {
  SYNOD_TRY_ASSIGN(auto one, disk.open(live, ports::OpenMode::read));
  SYNOD_TRY_ASSIGN(auto other, disk.open(kept, ports::OpenMode::read));
  SYNOD_TRY_ASSIGN(const Bytes a, one->read_at(0, segment_begin_size_bytes));
  SYNOD_TRY_ASSIGN(const Bytes b, other->read_at(0, segment_begin_size_bytes));
  if (a != b) {
    return Error{ErrorCode::invalid_argument,
                 fmt::format("{} belongs to a different log than {}: this server's disk was "
                             "replaced since the last backup; back up to a new directory",
                             kept, live)};
  }
  return {};
}

Result<std::vector<std::string>> names_in(ports::Disk& disk, const std::string& directory,
                                          const std::string& prefix) {
  std::vector<std::string> chosen;
  SYNOD_TRY_ASSIGN(const bool there, disk.exists(directory));
  if (there) {
    SYNOD_TRY_ASSIGN(const auto names, disk.list(directory));
    std::copy_if(names.begin(), names.end(), std::back_inserter(chosen),
                 [&prefix](const std::string& name) {
                   return name.starts_with(prefix) && !name.contains('.');
                 });
  }
  return chosen;
}

bool holds(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::contains(names, name);
}

Result<Copied> copy_segments(ports::Disk& disk, const std::string& from, const std::string& to,
                             const std::vector<std::string>& open_before) {
  // In this order: what moves to the retired ones meanwhile is missed when it is copied.
  SYNOD_TRY_ASSIGN(const auto used, names_in(disk, from, "segment-"));
  const std::string retired = from + "/" + storage::retired_name;
  SYNOD_TRY_ASSIGN(auto names, names_in(disk, retired, "segment-"));
  std::erase_if(names, [&used](const std::string& name) { return holds(used, name); });
  const std::size_t retired_count = names.size();
  names.append_range(used);
  Copied copied;
  copied.open.assign(used.end() - static_cast<std::ptrdiff_t>(std::min(used.size(), segments_open)),
                     used.end());
  // The last one of the time before was not whole, and those behind it were not there.
  copied.gap = !open_before.empty() && !names.empty() && names.front() > open_before.back();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const std::string& name = names[i];
    const std::string live = (i < retired_count ? retired : from) + "/" + name;
    const std::string kept = to + "/" + name;
    SYNOD_TRY_ASSIGN(const bool there, disk.exists(kept));
    const bool was_open = holds(open_before, name);
    if (there && !was_open) {
      SYNOD_TRY(check_same_log(disk, live, kept));
    }
    if (!there || was_open || holds(copied.open, name)) {
      SYNOD_TRY(copy_file(disk, live, kept));
    }
  }
  SYNOD_TRY(disk.sync_directory(to));
  return copied;
}

Status copy_snapshots(ports::Disk& disk, const std::string& from, const std::string& to) {
  SYNOD_TRY_ASSIGN(const auto names, names_in(disk, from, "snapshot-"));
  for (const std::string& name : names) {
    SYNOD_TRY_ASSIGN(const bool there, disk.exists(to + "/" + name));
    if (!there && storage::snapshot_slot(name).has_value()) {
      SYNOD_TRY(copy_file(disk, from + "/" + name, to + "/" + name));
    }
  }
  return disk.sync_directory(to);
}

}  // namespace

coordinator::DataPlace place_of_archive(const std::string& archive) {
  return {archive + "/log", archive + "/snapshots"};
}

Result<Copied> copy_into_archive(ports::Disk& disk, const coordinator::DataPlace& from,
                                 const std::string& archive,
                                 const std::optional<ArchiveManifest>& before) {
  const coordinator::DataPlace to = place_of_archive(archive);
  SYNOD_TRY(disk.make_directories(to.log));
  SYNOD_TRY(disk.make_directories(to.snapshots));
  // The log first: a snapshot that is newer than it would be of no use.
  const auto open_before = before.has_value() ? before->open : std::vector<std::string>();
  SYNOD_TRY_ASSIGN(Copied copied, copy_segments(disk, from.log, to.log, open_before));
  SYNOD_TRY(copy_snapshots(disk, from.snapshots, to.snapshots));
  return copied;
}

Result<std::optional<ArchiveManifest>> read_manifest(ports::Disk& disk,
                                                     const std::string& archive) {
  const auto text = ports::read_file(disk, archive + manifest_name, manifest_size_bytes_max);
  if (!text && text.error().code == ErrorCode::not_found) {
    return std::optional<ArchiveManifest>{};
  }
  SYNOD_TRY(text ? Status() : Status(text.error()));
  SYNOD_TRY_ASSIGN(const Json json, json::parse(*text));
  if (json["format"].as_int() != archive_format) {
    return Error{ErrorCode::unsupported, archive + manifest_name + " has an unsupported format"};
  }
  ArchiveManifest manifest;
  manifest.cluster = ClusterId(number_of_hex16(json["cluster"].as_string()));
  manifest.node = NodeId(static_cast<std::uint32_t>(json["server"].as_unsigned()));
  manifest.slot = Slot(json["slot"].as_unsigned());
  manifest.zxid = Zxid(static_cast<std::int64_t>(number_of_hex16(json["zxid"].as_string())));
  manifest.time = WallTime{json["time_ms"].as_int()};
  manifest.digest = number_of_hex16(json["digest"].as_string());
  for (const Json& name : json["open"].items()) {
    manifest.open.emplace_back(name.as_string());
  }
  for (const Json& slot : json["gaps"].items()) {
    manifest.gaps.emplace_back(slot.as_unsigned());
  }
  return std::optional<ArchiveManifest>(std::move(manifest));
}

Status write_manifest(ports::Disk& disk, const std::string& archive,
                      const ArchiveManifest& manifest) {
  Json::Array open(manifest.open.begin(), manifest.open.end());
  Json::Array gaps;
  for (const Slot slot : manifest.gaps) {
    gaps.emplace_back(slot.value());
  }
  Json json = Json::object({{"format", archive_format},
                            {"cluster", hex16(manifest.cluster.value())},
                            {"server", Json(manifest.node.value())},
                            {"slot", Json(manifest.slot.value())},
                            {"zxid", hex16(static_cast<std::uint64_t>(manifest.zxid.value()))},
                            {"time_ms", Json(manifest.time.millis)},
                            {"digest", hex16(manifest.digest)},
                            {"open", Json(std::move(open))}});
  if (!gaps.empty()) {
    json.set("gaps", Json(std::move(gaps)));
  }
  return ports::write_file_atomically(disk, archive + manifest_name,
                                      json::to_pretty_string(json) + "\n");
}

}  // namespace synod::cli
