// The files of `synod cluster backup` and `synod volume backup`, and the streams of scheduled ones.
#include "cli/data/backup_file.h"
#include "cli/data/volume_file.h"
#include "cli/duties/volume_changes.h"
#include "fuzz/fuzz.h"
#include "platform/access/digest.h"

namespace synod::fuzz {
namespace {

// In place of scrypt, which is slow on purpose.
Bytes key_of(ByteView salt) { return access::hmac_sha256("password", salt); }

Bytes backup_of(const std::vector<Bytes>& records, ByteView salt) {
  cli::BackupEncoder encoder(key_of, Bytes(salt));
  Bytes file;
  for (const Bytes& record : records) {
    file += encoder.encode(record);
  }
  return file + encoder.encode("");
}

// Whatever is accepted is exactly what the encoder writes.
void decode_backup(ByteView input, std::size_t step) {
  std::vector<Bytes> records;
  Bytes salt;
  cli::BackupDecoder decoder([&salt](ByteView found) { return key_of(salt = Bytes(found)); },
                             [&records](ByteView record) {
                               records.emplace_back(record);
                               return Status();
                             });
  for (std::size_t at = 0; at < input.size(); at += step) {
    if (!decoder.feed(input.substr(at, step))) {
      return;
    }
  }
  SYNOD_CHECK(!decoder.finish() || backup_of(records, salt) == input);
}

void one(ByteView input) {
  cli::PieceReader reader(cli::source_of(Bytes(input)));
  static_cast<void>(cli::read_tar_entry(reader).has_value());
  const auto applied =
      cli::apply_changes(cli::source_of(Bytes(100, 'a')), cli::source_of(Bytes(input)))();
  SYNOD_CHECK(!applied || applied->size() <= 100 + input.size());
  decode_backup(input, 7);
  decode_backup(input, input.size());
  const auto entry = cli::parse_tar_header(input);
  SYNOD_CHECK(!entry || input.starts_with(entry->header));
}

std::vector<Bytes> seeds() {
  return {backup_of({R"({"at":1})", Bytes(40, 'a')}, Bytes(cli::backup_salt_size, 's')),
          Bytes(cli::changes_magic) + "C" + Bytes(7, 0) + "\5" + Bytes(8, 0) + "E",
          cli::tar_header("volume-1.tar", 1000, 1),
          cli::tar_header("manifest.json", 1ULL << 40, 1)};
}

SYNOD_FUZZ_TARGET(backup_files, one, seeds);

}  // namespace
}  // namespace synod::fuzz
