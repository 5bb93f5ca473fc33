// The file of `synod cluster backup`: a sequence of encrypted records, the last of which is empty.
//
// Source  docs/formats/cluster-backup.md.
// Purity  Functions of their arguments.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::cli {

inline constexpr std::size_t backup_salt_size = 16;
inline constexpr std::size_t backup_record_size_max = 64 << 20;

// The key for a file's salt.
using BackupKey = std::function<Bytes(ByteView salt)>;
BackupKey backup_key_of(const std::string& login);

class BackupEncoder {
 public:
  // `salt` must be random: it is all that makes the key of this file unique.
  BackupEncoder(const BackupKey& key, Bytes salt) : key_(key(salt)), salt_(std::move(salt)) {}

  // The next bytes of the file. An empty record ends it.
  Bytes encode(ByteView record);

 private:
  const Bytes key_;
  const Bytes salt_;
  std::uint64_t count_ = 0;
};

class BackupDecoder {
 public:
  using Sink = std::function<Status(ByteView record)>;

  BackupDecoder(BackupKey key, Sink sink) : key_of_(std::move(key)), sink_(std::move(sink)) {}

  // Pieces may be cut anywhere. permission_denied: the key is wrong; malformed: it is no backup;
  // corrupt: it is damaged.
  Status feed(ByteView bytes);
  // corrupt if the file is incomplete.
  Status finish() const;

 private:
  Status read_header();

  const BackupKey key_of_;
  const Sink sink_;
  Bytes key_;  // empty until the header is read
  Bytes pending_;
  std::uint64_t count_ = 0;
  bool has_ended_ = false;
};

}  // namespace synod::cli
