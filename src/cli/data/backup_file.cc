#include "cli/data/backup_file.h"

#include <algorithm>

#include "platform/access/cipher.h"

namespace synod::cli {
namespace {

constexpr std::string_view backup_magic = "SYNOD-BACKUP 1\n";
constexpr std::size_t record_length_size = 4;

Bytes big_endian(std::uint64_t number, std::size_t size) {
  Bytes bytes(size, '\0');
  for (std::size_t i = size; i > 0; --i, number >>= 8U) {
    bytes[i - 1] = static_cast<char>(number & 0xffU);
  }
  return bytes;
}

// Its place in the file, so that records can be neither dropped nor reordered.
Bytes record_place(std::uint64_t number) {
  return big_endian(number, access::cipher_nonce_size_bytes);
}

Error damaged_backup(const std::string& how) {
  return {ErrorCode::corrupt, "the backup is " + how};
}

}  // namespace

BackupKey backup_key_of(const std::string& login) {
  return [login](ByteView salt) { return access::key_of_password(login, "backup " + Bytes(salt)); };
}

Bytes BackupEncoder::encode(ByteView record) {
  const Bytes header = count_ == 0 ? Bytes(backup_magic) + salt_ : Bytes();
  const Bytes place = record_place(count_++);
  access::Nonce nonce;
  std::ranges::copy(place, nonce.begin());
  const Bytes hidden = access::encrypted(key_, nonce, place, record);
  return header + big_endian(hidden.size(), record_length_size) + hidden;
}

Status BackupDecoder::read_header() {
  if (!backup_magic.starts_with(ByteView(pending_).substr(0, backup_magic.size()))) {
    return Error{ErrorCode::malformed,
                 "it was not made by `synod cluster backup`, or by a later release"};
  }
  if (pending_.size() >= backup_magic.size() + backup_salt_size) {
    key_ = key_of_(ByteView(pending_).substr(backup_magic.size(), backup_salt_size));
    pending_.erase(0, backup_magic.size() + backup_salt_size);
  }
  return {};
}

Status BackupDecoder::feed(ByteView bytes) {
  pending_ += bytes;
  if (key_.empty()) {
    SYNOD_TRY(read_header());
  }
  while (!key_.empty() && !has_ended_ && pending_.size() >= record_length_size) {
    std::size_t size = 0;
    for (std::size_t i = 0; i < record_length_size; ++i) {
      size = (size << 8U) | static_cast<unsigned char>(pending_[i]);
    }
    if (size > backup_record_size_max) {
      return damaged_backup("damaged: a record has an impossible size");
    }
    if (pending_.size() < record_length_size + size) {
      return {};
    }
    const auto record = access::decrypted(key_, record_place(count_),
                                          ByteView(pending_).substr(record_length_size, size));
    if (!record) {
      return count_ == 0
                 ? Error{ErrorCode::permission_denied, "this password does not open the backup"}
                 : damaged_backup("damaged in record " + std::to_string(count_));
    }
    ++count_;
    pending_.erase(0, record_length_size + size);
    has_ended_ = record->empty();
    if (!has_ended_) {
      SYNOD_TRY(sink_(*record));
    }
  }
  return has_ended_ && !pending_.empty() ? damaged_backup("followed by other data") : Status();
}

Status BackupDecoder::finish() const {
  return has_ended_ ? Status() : damaged_backup("incomplete: its end is missing");
}

}  // namespace synod::cli
