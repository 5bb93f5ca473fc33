// Snapshot files, manifests and record journals of any bytes.
#include "coordination/storage/record_journal.h"
#include "coordination/storage/snapshot.h"
#include "coordination/storage/snapshot_file.h"
#include "fuzz/fuzz.h"
#include "sim/disk.h"

namespace synod::fuzz {
namespace {

using namespace storage;

constexpr std::uint64_t content_size_max = 64 << 20;

void open_snapshots(ByteView input) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  SYNOD_CHECK(disk.make_directories("s"));
  SYNOD_CHECK(ports::write_file_atomically(disk, "s/" + snapshot_name(Slot(7)), input));
  SYNOD_CHECK(ports::write_file_atomically(disk, "s/manifest", input));
  auto store = SnapshotStore::open(disk, "s", {});
  SYNOD_CHECK(store);
  if (const auto latest = (*store)->latest()) {
    SYNOD_CHECK(latest->id.slot == Slot(7));
    SYNOD_CHECK((*store)->verify(Slot(7)));
  }
}

void read_file(ByteView input) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  auto file = disk.open("f", ports::OpenMode::create);
  SYNOD_CHECK(file && (*file)->write_at(0, input));
  SnapshotDecoder decoder(**file, "f", false);
  if (!decoder.header()) {
    return;
  }
  std::uint64_t size = 0;
  for (;;) {
    const auto content = decoder.next();
    if (!content || content->empty()) {
      return;
    }
    size += content->size();
    SYNOD_CHECK(size < content_size_max || input.size() > (1 << 20));
  }
}

// What can be unpacked passes the check that unpacks nothing, and is as long.
void check_file(ByteView input) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  auto file = disk.open("f", ports::OpenMode::create);
  SYNOD_CHECK(file && (*file)->write_at(0, input));
  SnapshotDecoder unpacks(**file, "f", false);
  SnapshotDecoder checks(**file, "f", false);
  if (!unpacks.header()) {
    return;
  }
  SYNOD_CHECK(checks.header());
  for (auto content = unpacks.next(); content.has_value(); content = unpacks.next()) {
    const auto size = checks.check_next();
    SYNOD_CHECK(size && *size == content->size());
    if (*size == 0) {
      return;
    }
  }
}

void open_journal(ByteView input) {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  SYNOD_CHECK(disk.make_directories("j"));
  SYNOD_CHECK(ports::write_file_atomically(disk, "j/journal-0000000000000001", input));
  auto opened = RecordJournal::open(disk, "j", {}, 5);
  if (!opened) {
    SYNOD_CHECK(opened.error().code == ErrorCode::corrupt);
    return;
  }
  opened->journal->append("more");
  SYNOD_CHECK(opened->journal->flush());
  const std::size_t count = opened->records.size();
  opened->journal.reset();
  opened = RecordJournal::open(disk, "j", {}, 6);
  SYNOD_CHECK(opened && opened->records.size() == count + 1);
}

void one(ByteView input) {
  if (auto manifest = decode_manifest(input); manifest) {
    SYNOD_CHECK(encode_manifest(*manifest) == input);
  }
  read_file(input);
  check_file(input);
  open_snapshots(input);
  open_journal(input);
}

std::vector<Bytes> seeds() {
  sim::ManualDiskClock clock;
  sim::SimDisk disk(clock, 1);
  SnapshotOptions options;
  options.chunk_size_bytes = 64;
  auto store = SnapshotStore::open(disk, "s", options);
  const SnapshotId id{ClusterId(1), Slot(7), 2, 3, "meta"};
  Bytes content = "some content, not so short" + Bytes(150, 'c');
  SYNOD_CHECK(
      write_snapshot(**store, id, options, [&content] { return std::exchange(content, {}); }));
  auto journal = RecordJournal::open(disk, "j", {}, 5);
  journal->journal->append("record");
  SYNOD_CHECK(journal->journal->flush());
  return {(*store)->read_file_at(Slot(7), 0, 1 << 20).value(),
          ports::read_file(disk, "s/manifest", 1 << 20).value(),
          ports::read_file(disk, "j/journal-0000000000000001", 1 << 20).value()};
}

SYNOD_FUZZ_TARGET(snapshot_file, one, seeds);

}  // namespace
}  // namespace synod::fuzz
