#include "cli/data/backup_file.h"

#include <gtest/gtest.h>

#include <vector>

#include "cli/data/volume_file.h"
#include "platform/access/digest.h"
#include "test/script/kept.h"

namespace synod::cli {
namespace {

const std::vector<Bytes> sample_records = {R"({"at":1})", Bytes(40, 'a'), Bytes(40, 'b')};

Bytes cheap_backup_key(ByteView salt) { return access::hmac_sha256("password", salt); }

// One piece for each record.
std::vector<Bytes> sample_backup(const BackupKey& key) {
  BackupEncoder encoder(key, Bytes(backup_salt_size, 's'));
  std::vector<Bytes> pieces;
  pieces.reserve(std::size(sample_records) + 1);
  for (const Bytes& record : sample_records) {
    pieces.push_back(encoder.encode(record));
  }
  pieces.push_back(encoder.encode(""));
  return pieces;
}

Result<std::vector<Bytes>> decoded_backup(ByteView file, const BackupKey& key, std::size_t step) {
  std::vector<Bytes> records;
  BackupDecoder decoder(key, [&records](ByteView record) {
    records.emplace_back(record);
    return Status();
  });
  for (std::size_t at = 0; at < file.size(); at += step) {
    SYNOD_TRY(decoder.feed(file.substr(at, step)));
  }
  SYNOD_TRY(decoder.finish());
  std::erase(records, "");
  return records;
}

TEST(BackupFile, IsKeptAndNeedsItsPassword) {
  const auto p = sample_backup(backup_key_of("super:one"));
  const std::string kept = std::string(SYNOD_SOURCE_DIR) + "/testdata/format1/cluster.backup.hex";
  script::expect_kept(kept, p[0] + p[1] + p[2] + p[3]);
  const Bytes file = script::read_kept(kept);
  EXPECT_EQ(decoded_backup(file, backup_key_of("super:one"), 7).value_or({}), sample_records);
  EXPECT_EQ(decoded_backup(file, backup_key_of("super:two"), 7).error().code,
            ErrorCode::permission_denied);
}

TEST(BackupFile, EveryChangeIsNoticed) {
  const auto p = sample_backup(cheap_backup_key);
  const Bytes file = p[0] + p[1] + p[2] + p[3];
  for (std::size_t at = 0; at < file.size(); ++at) {
    EXPECT_EQ(decoded_backup(file, cheap_backup_key, at + 1).value_or({}), sample_records);
    EXPECT_FALSE(decoded_backup(file.substr(0, at), cheap_backup_key, 64)) << at;
    Bytes changed = file;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    EXPECT_FALSE(decoded_backup(changed, cheap_backup_key, 64)) << at;
  }
  for (const Bytes& other :
       {p[0] + p[2] + p[1] + p[3], p[0] + p[1] + p[3], file + p[3], file + "x"}) {
    EXPECT_FALSE(decoded_backup(other, cheap_backup_key, 64));
  }
}

TEST(VolumeFile, HeadersHoldSizesBeyondEightGibibytes) {
  for (const std::uint64_t size : {0ULL, (1ULL << 33) - 1, 1ULL << 33, 1ULL << 45}) {
    Bytes header = tar_header("volume-1.tar", size, 1'700'000'000);
    const TarEntry entry = parse_tar_header(header).value_or({});
    EXPECT_EQ(std::tuple(entry.name, entry.size, entry.header.size()),
              std::tuple("volume-1.tar", size, tar_block_size));
    header[0] = 'w';
    EXPECT_FALSE(parse_tar_header(header));
  }
}

}  // namespace
}  // namespace synod::cli
