// Segments: beginning them, filling the next one ahead, removing the oldest.
#include <fmt/format.h>

#include <algorithm>

#include "coordination/storage/log_impl.h"
#include "platform/base/check.h"

namespace synod::storage {

Result<std::string> name_aside(ports::Disk& disk, const std::string& directory) {
  for (std::uint64_t n = 1;; ++n) {
    std::string name = fmt::format("{}.damaged-{}", directory, n);
    SYNOD_TRY_ASSIGN(const bool taken, disk.exists(name));
    if (!taken) {
      return name;
    }
  }
}

Status Log::Impl::start_segment(std::uint64_t generation) {
  const std::string name = path(segment_name(generation));
  std::unique_ptr<ports::File> file;
  if (spare.file != nullptr) {
    // Filled or not: a segment that is filled halfway serves as well, only slower.
    if (Status renamed = disk.rename(path(spare_name), name); !renamed) {
      return fail(renamed.error());
    }
    file = std::move(spare.file);
    spare = Spare{};
  } else {
    auto opened = disk.open(name, ports::OpenMode::create);
    if (!opened) {
      return fail(opened.error());
    }
    file = std::move(opened).value();
  }
  segments.push_back(Segment{generation, std::move(file)});
  // The name must be durable before anything in the file counts as durable.
  const bool skip = options.planted == PlantedBug::skip_directory_flush;
  if (Status synced = skip ? Status() : disk.sync_directory(directory); !synced) {
    Error error = synced.error();
    error.code = ErrorCode::io;
    return fail(std::move(error));
  }
  return {};
}

Result<bool> Log::Impl::prepare_step() {
  if (!options.fill_ahead || spare.ready || fence.has_value()) {
    return false;
  }
  // Not before it will be of use: a quiet log never writes 64 MiB of zeros. Then as fast as leaves
  // it ready when three quarters are used, and no faster: each step delays a flush.
  const std::uint64_t present = capacity(plan_generation);
  const std::uint64_t next = capacity(plan_generation + 1);
  if (segments.empty() || plan_offset < present / 4 ||
      spare.filled / options.fill_step_size_bytes * present >=
          (plan_offset - present / 4) * 2 * next / options.fill_step_size_bytes) {
    return false;
  }
  const auto drop = [this](Error error) {
    spare = Spare{};
    static_cast<void>(disk.remove(path(spare_name)));
    return error;
  };
  if (spare.file == nullptr) {
    SYNOD_TRY_ASSIGN(spare.file, disk.open(path(spare_name), ports::OpenMode::create));
    if (Status cut = spare.file->truncate(0); !cut) {
      return drop(cut.error());
    }
  }
  const std::size_t size =
      std::min<std::uint64_t>(next - spare.filled, options.fill_step_size_bytes);
  spare.zeros.resize(size);
  Status done = spare.file->write_at(spare.filled, spare.zeros);
  if (done) {
    // Step by step, so that no flush of the log ever waits for a heap of zeros.
    done = spare.file->flush();
  }
  if (!done) {
    return drop(done.error());
  }
  spare.filled += size;
  spare.ready = spare.filled == next;
  return !spare.ready;
}

std::uint64_t Log::Impl::size_bytes() const {
  std::uint64_t size = 0;
  for (const Segment& segment : segments) {
    size += segment.generation == plan_generation ? plan_offset : capacity(segment.generation);
  }
  return size;
}

Result<bool> Log::Impl::remove_step(Slot covered_through, std::uint64_t keep) {
  if (removal.active()) {
    return removal.step(disk);
  }
  if (retired.shed(path(removed_name))) {
    removal.add(path(removed_name));
    return true;
  }
  if (segments.size() < 2) {
    return false;
  }
  const std::uint64_t generation = segments.front().generation;
  // Slots may be large: what is kept for laggards has a bound in bytes, too.
  const bool much_behind = size_bytes() - capacity(generation) >= options.kept_size_bytes_max;
  const std::uint64_t kept = much_behind ? 0 : std::min(keep, covered_through.value());
  const Slot limit(covered_through.value() - kept);
  const bool needed = generation >= durable_generation || index.reach_of(generation) > limit ||
                      index.staged_in_segment(generation);
  if (needed) {
    return false;
  }
  const std::string name = segment_name(generation);
  if (!retired.take(name, capacity(generation))) {
    // Under another name first: what is being cut must not be taken for a segment.
    SYNOD_TRY(disk.rename(path(name), path(removed_name)));
    removal.add(path(removed_name));
  }
  segments.pop_front();
  index.drop_segment(generation);
  if (index.first().value() > 1) {
    state.forget_chains_through(Slot(index.first().value() - 2));
  }
  // One name at a time: a crash must never leave a hole among the segments.
  SYNOD_TRY(disk.sync_directory(directory));
  return true;
}

// Behind the last durable group of the segment that is written to; of an older one nobody says.
std::uint64_t Log::Impl::durable_end(const Segment& segment) const {
  if (segment.generation != segments.back().generation) {
    return UINT64_MAX;
  }
  if (!pending.empty()) {
    return pending.front().generation == segment.generation ? pending.front().offset : UINT64_MAX;
  }
  return plan_generation == segment.generation ? plan_offset : UINT64_MAX;
}

Result<std::optional<Damage>> Log::Impl::scrub_step(ScrubAt& at, std::size_t size_bytes_max) {
  if (segments.empty() || fence.has_value()) {
    return std::optional<Damage>{};
  }
  const Segment* segment = find_segment(at.generation);
  if (segment == nullptr) {
    segment = &segments.front();
    at = ScrubAt{segment->generation, 0};
  }
  const std::uint64_t end = durable_end(*segment);
  FileWindow window(*segment->file, true, next_block(size_bytes_max));  // writes wait for it
  std::size_t read = 0;
  bool ended = at.offset >= end;
  while (!ended && read < size_bytes_max) {
    GroupPlace place;
    place.log_id = log_id;
    place.generation = at.generation;
    place.offset = at.offset;
    SYNOD_TRY_ASSIGN(const FoundGroup group, read_group(window, place));
    if (group.found == Found::good) {
      const std::uint64_t next =
          next_block(at.offset + group_header_size_bytes + group.header.payload_size_bytes);
      read += next - at.offset;
      at.offset = next;
      ended = at.offset >= end;
    } else if (end == UINT64_MAX && group.found != Found::bad) {
      ended = true;
    } else {
      Damage damage;
      damage.file = segment_name(at.generation);
      damage.offset = at.offset;
      damage.reason = group.reason.empty() ? "a durable group is missing" : group.reason;
      at.offset += block_size_bytes;
      return std::optional<Damage>{std::move(damage)};
    }
  }
  if (ended) {
    const bool last = at.generation == segments.back().generation;
    at = last ? ScrubAt{} : ScrubAt{at.generation + 1, 0};
  }
  return std::optional<Damage>{};
}

}  // namespace synod::storage
