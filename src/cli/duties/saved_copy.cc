#include "cli/duties/saved_copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "cli/data/volume_copy.h"
#include "cli/duties/volume_changes.h"
#include "platform/access/limits.h"
#include "platform/base/checksum.h"
#include "platform/base/text/utc.h"
#include "platform/ports/entropy.h"
#include "server/config/secret_file.h"

namespace synod::cli {
namespace {

constexpr char layout_1_member[] = "volumes.tar";
constexpr char layout_2_member[] = "layout-2.json";
// So much of each pass waits on the disk. Small changes then keep no app stopped for restic.
constexpr std::uint64_t staged_size_max = std::uint64_t{128} << 20U;

std::string identity_of(const json::Value& volume) {
  return fmt::format("{} {} {}", volume["kind"].as_string(), volume["name"].as_string(),
                     volume["mounted_by"].as_string());
}

PieceSource read_stream(Repository& repository, const Repository::Snapshot& snapshot,
                        const json::Value& stream) {
  return [source = repository.read(snapshot, std::string(stream["name"].as_string())), stream,
          size = std::uint64_t{0}, checksum = std::uint32_t{0}]() mutable -> Result<Bytes> {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    size += piece.size();
    checksum = crc32c(checksum, piece);
    if (piece.empty() &&
        (size != stream["size"].as_unsigned() || checksum != stream["crc32c"].as_unsigned())) {
      return Error{ErrorCode::corrupt, "the backup is damaged: its checksum differs"};
    }
    return piece;
  };
}

// Its manifest is at its end, so it is staged.
Result<SavedCopy> open_layout_1(Session& session, Repository& repository,
                                const Repository::Snapshot& snapshot) {
  const std::string path = repository.path_of(layout_1_member);
  SYNOD_TRY(repository.fetch(snapshot, layout_1_member));
  SYNOD_TRY_ASSIGN(const std::shared_ptr<ports::File> file,
                   session.machine().disk().open(path, ports::OpenMode::read));
  std::remove(path.c_str());
  SavedCopy copy;
  SYNOD_TRY_ASSIGN(copy.manifest, read_volume_manifest(*file));
  SYNOD_TRY_ASSIGN(auto members, list_members(*file));
  for (const json::Value& instance : copy.manifest["instances"].items()) {
    for (const json::Value& volume : instance["volumes"].items()) {
      const std::string name(volume["file"].as_string());
      copy.volumes[name] = [file, member = members[name],
                            checksum = volume["crc32c"].as_unsigned()] {
        return read_member(*file, member, static_cast<std::uint32_t>(checksum));
      };
    }
  }
  return copy;
}

}  // namespace

CopyWriter::CopyWriter(Session& session, Repository& repository,
                       const std::map<std::string, CopyLimit>& limits)
    : session_(session), repository_(repository), id_(to_string(session.lane().entropy().uuid())) {
  for (const auto& [name_space, limit] : limits) {
    shares_[name_space].limit = limit;
  }
}

CopyWriter::Share& CopyWriter::share_of(const json::Value& part) {
  const std::string_view user = part["mounted_by"].as_string();
  for (const std::string& name_space :
       {std::string(part["namespace"].as_string()),
        access::top_of("/" + std::string(user.substr(0, user.rfind('.'))))}) {
    if (shares_.contains(name_space)) {
      return shares_.at(name_space);
    }
  }
  return shares_.begin()->second;
}

Result<json::Value> CopyWriter::store(VolumeOperation& operation, const std::string& index,
                                      Share& share, std::string* changed) {
  const std::string name = fmt::format("{}.{}", id_, ++streams_);
  SYNOD_TRY_ASSIGN(const auto file, session_.machine().disk().open(repository_.path_of(name),
                                                                   ports::OpenMode::create_new));
  std::uint64_t size = 0;
  std::uint32_t checksum = 0;
  bool has_ended = false;
  const PieceSource source =
      noting_changed_files([&] { return operation.exchange(index); }, changed);
  const auto next = [&]() -> Result<Bytes> {
    SYNOD_TRY_ASSIGN(Bytes piece, source());
    size += piece.size();
    checksum = crc32c(checksum, piece);
    has_ended = piece.empty();
    share.pass_size += piece.size();
    share.size = std::max(share.size, share.pass_size);
    if (share.size > share.limit.bytes) {
      return Error{ErrorCode::full, share.limit.problem};
    }
    return piece;
  };
  while (!has_ended && size < staging_left_) {
    SYNOD_TRY_ASSIGN(const Bytes piece, next());
    SYNOD_TRY(file->write_at(size - piece.size(), piece));
  }
  if (has_ended) {
    staging_left_ -= size;
    staged_.push_back(name);
  } else {
    std::remove(repository_.path_of(name).c_str());
    const PieceSource staged = read_member(*file, {0, size}, checksum);
    SYNOD_TRY(repository_.save_stream(name, [&] {
      operation.note_progress();
      Result<Bytes> piece = staged();
      return piece && piece->empty() ? next() : piece;
    }));
  }
  return json::Value::object({{"name", name}, {"size", size}, {"crc32c", checksum}});
}

Status CopyWriter::read_volumes(VolumeOperation& operation, const json::Value& request,
                                bool has_two_passes) {
  // A coordinator shares this disk.
  SYNOD_TRY_ASSIGN(const ports::Space space,
                   session_.machine().host().disk_space(repository_.path_of("")));
  const std::uint64_t reserve = std::min(space.total_bytes / 10, std::uint64_t{4} << 30U);
  staging_left_ = space.available_bytes > reserve + staged_size_max ? staged_size_max : 0;
  for (auto& [name_space, share] : shares_) {
    share.pass_size = 0;
  }
  const bool is_joint = !request["with_instances"].is_null();
  const KeepAlive alive(repository_, operation);
  const auto read_part = [&](const json::Value& part, json::Value* volume) -> Status {
    if (part["kind"].as_string() == "persistent" && is_joint) {
      volume->set("mounted_by", part["mounted_by"]);
    }
    // The passes of a joint copy may be asked for in the names of different instances.
    FirstPass& first = first_[fmt::format("{} {}", is_joint ? 0 : part["instance"].as_int(),
                                          identity_of(*volume))];
    const bool is_first = has_two_passes && request["live"].as_bool();
    if (is_first) {
      first.index = to_string(session_.lane().entropy().uuid());
    }
    std::string changed;
    SYNOD_TRY_ASSIGN(const json::Value stream,
                     store(operation, first.index, share_of(part), &changed));
    if (!changed.empty() && !has_two_passes) {
      volume->set("changed", changed);
      changed_files_ += fmt::format("{}in {}: {}", changed_files_.empty() ? "" : "; ",
                                    part["name"].as_string(), changed);
    }
    volume->set("first", first.stream).set("stream", stream);
    first.stream = stream;
    return {};
  };
  SYNOD_TRY_ASSIGN(manifest_, read_backup_parts(session_, operation, request, read_part));
  return {};
}

Status CopyWriter::commit(const std::vector<std::pair<std::string, json::Value>>& snapshots,
                          std::int64_t cycle) {
  const std::string time = snapshots.size() == 1 ? "" : text::utc_seconds(session_.lane().wall());
  Repository::Words files = staged_;
  files.emplace_back(layout_2_member);
  for (const auto& snapshot : snapshots) {
    Repository::Words marks;
    for (const auto& [name_space, share] : shares_) {
      if (&snapshot == &snapshots.back() && share.size != 0) {
        marks.push_back(share.limit.size_prefix + std::to_string(share.size));
      }
    }
    if (marks.empty()) {
      marks.push_back(shares_.begin()->second.limit.size_prefix + "0");
    }
    marks.insert(marks.end(), {copy_prefix + id_, cycle_prefix + std::to_string(cycle)});
    SYNOD_TRY(write_secret(repository_.path_of(layout_2_member), json::to_string(snapshot.second)));
    SYNOD_TRY(repository_.save(snapshot.first, files, marks, time));
  }
  for (const std::string& name : staged_) {
    std::remove(repository_.path_of(name).c_str());
  }
  return {};
}

Result<SavedCopy> open_copy(Session& session, Repository& repository,
                            const Repository::Snapshot& snapshot) {
  if (!std::ranges::contains(snapshot.members, layout_2_member)) {
    return snapshot.member_after("layout-").empty()
               ? open_layout_1(session, repository, snapshot)
               : Error{ErrorCode::unsupported, "a later release has made this backup"};
  }
  SavedCopy copy;
  SYNOD_TRY_ASSIGN(copy.manifest,
                   parse_own_json(read_all(repository.read(snapshot, layout_2_member))));
  for (const json::Value& instance : copy.manifest["instances"].items()) {
    for (const json::Value& volume : instance["volumes"].items()) {
      copy.volumes[std::string(volume["file"].as_string())] = [&repository, snapshot, volume] {
        return apply_changes(read_stream(repository, snapshot, volume["first"]),
                             read_stream(repository, snapshot, volume["stream"]));
      };
    }
  }
  return copy;
}

Status try_extraction(Session& session, const Repository& repository, const SavedCopy& copy) {
  const std::string directory = repository.path_of("extracted");
  for (const auto& [file, read] : copy.volumes) {
    std::error_code error;
    std::filesystem::remove_all(directory, error);
    SYNOD_TRY(session.machine().disk().make_directories(directory));
    SYNOD_TRY(run_synod(session, {"export-volume", "try", directory}, {.name = "the extraction"},
                        read()));
  }
  return {};
}

Status write_copy(Session& session, const SavedCopy& copy, const std::string& file) {
  SYNOD_TRY_ASSIGN(NewFile out, NewFile::create(session.machine().disk(), file));
  const std::int64_t now_s = session.lane().wall().millis / 1000;
  json::Value::Array instances = copy.manifest["instances"].items();
  for (json::Value& instance : instances) {
    json::Value::Array volumes = instance["volumes"].items();
    for (json::Value& volume : volumes) {
      const std::string name(volume["file"].as_string());
      SYNOD_TRY_ASSIGN(const std::uint32_t checksum,
                       append_member(out, name, now_s, copy.volumes.at(name)()));
      volume.set("crc32c", checksum);
    }
    instance.set("volumes", std::move(volumes));
  }
  // Znodes and keys would exceed the size of a file's manifest.
  json::Value manifest = copy.manifest;
  json::Value sharers = json::Value::object();
  bool has_state = !manifest["state"].is_null();
  for (const auto& [name, sharer] : copy.manifest["sharers"].members()) {
    has_state |= !sharer["state"].is_null();
    sharers.set(name, json::Value(sharer).set("state", {}));
  }
  manifest.set("state", {}).set("sharers", sharers).set("lacks_state", has_state);
  return finish_backup_file(out, manifest.set("instances", instances), now_s);
}

}  // namespace synod::cli
