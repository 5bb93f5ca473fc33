#include "coordination/storage/snapshot_file.h"

#include <fmt/format.h>
#include <zstd.h>

#include "platform/base/check.h"
#include "platform/base/checksum.h"

namespace synod::storage {
namespace {

constexpr std::uint32_t snapshot_magic = 0x534e5953;  // "SYNS" in the file
constexpr std::uint32_t manifest_magic = 0x4d4e5953;  // "SYNM"
constexpr std::size_t header_fixed_size_bytes = 48;   // through the length of meta
constexpr int zstd_level = 1;

// Bound to its place among the chunks: a chunk moved elsewhere fails.
std::uint32_t chunk_crc(std::uint32_t number, ByteView sizes, ByteView stored) {
  ByteWriter place;
  place.u32(number);
  return crc32c(crc32c(crc32c(0, place.bytes()), sizes), stored);
}

// The compressed content, or nothing if it gains less than an eighth or does not unpack to what it
// was: whoever reads the file back compares checksums only.
std::optional<Bytes> compressed(ByteView content) {
  Bytes out(ZSTD_compressBound(content.size()), '\0');
  const std::size_t size =
      ZSTD_compress(out.data(), out.size(), content.data(), content.size(), zstd_level);
  if (ZSTD_isError(size) != 0 || size > content.size() - content.size() / 8) {
    return {};
  }
  out.resize(size);
  Bytes again(content.size(), '\0');
  const std::size_t got = ZSTD_decompress(again.data(), again.size(), out.data(), out.size());
  return got == content.size() && again == content ? std::optional<Bytes>(std::move(out))
                                                   : std::nullopt;
}

}  // namespace

SnapshotEncoder::SnapshotEncoder(SnapshotId id, const SnapshotOptions& options)
    : id_(std::move(id)), options_(options) {
  SYNOD_CHECK(id_.meta.size() <= snapshot_meta_size_bytes_max);
}

Bytes SnapshotEncoder::header() {
  ByteWriter out;
  out.u32(snapshot_magic);
  out.u16(snapshot_format_version);
  out.u16(0);
  out.u64(id_.cluster.value());
  out.u64(id_.slot.value());
  out.u64(id_.chain);
  out.u64(id_.digest);
  out.u32(0);
  out.sized(id_.meta);
  out.u32(crc32c(0, out.bytes()));
  file_size_ += out.size();
  return out.take();
}

Bytes SnapshotEncoder::append(ByteView content) {
  ByteWriter out;
  waiting_.append(content);
  std::size_t taken = 0;
  for (; waiting_.size() - taken >= options_.chunk_size_bytes; taken += options_.chunk_size_bytes) {
    put_chunk(out, ByteView(waiting_).substr(taken, options_.chunk_size_bytes));
  }
  waiting_.erase(0, taken);
  return out.take();
}

void SnapshotEncoder::put_chunk(ByteWriter& out, ByteView content) {
  std::optional<Bytes> packed;
  if (options_.compress) {
    packed = compressed(content);
  }
  const ByteView stored = packed.has_value() ? ByteView(*packed) : content;
  ByteWriter sizes;
  sizes.u8(static_cast<std::uint8_t>(packed.has_value() ? ChunkType::zstd : ChunkType::raw));
  sizes.u32(static_cast<std::uint32_t>(content.size()));
  sizes.u32(static_cast<std::uint32_t>(stored.size()));
  out.raw(sizes.bytes());
  out.u32(chunk_crc(chunks_, sizes.bytes(), stored));
  out.raw(stored);
  ++chunks_;
  content_size_ += content.size();
  content_hash_ = hash64(content, content_hash_);
  file_size_ += chunk_header_size_bytes + stored.size();
}

Bytes SnapshotEncoder::end() {
  ByteWriter out;
  if (!waiting_.empty()) {
    put_chunk(out, waiting_);
  }
  ByteWriter end;
  end.u8(static_cast<std::uint8_t>(ChunkType::end));
  end.u32(chunks_);
  end.u64(content_size_);
  end.u64(content_hash_);
  end.u32(crc32c(0, end.bytes()));
  file_size_ += end.size();
  out.raw(end.bytes());
  return out.take();
}

SnapshotRef SnapshotEncoder::ref() const {
  return SnapshotRef{id_, file_size_, content_size_, content_hash_};
}

Result<SnapshotRef> write_snapshot(SnapshotStore& store, const SnapshotId& id,
                                   const SnapshotOptions& options,
                                   const std::function<Bytes()>& next_slice) {
  SYNOD_TRY_ASSIGN(auto writer, store.begin());
  SnapshotEncoder encoder(id, options);
  SYNOD_TRY(writer->append(encoder.header()));
  for (Bytes slice = next_slice(); !slice.empty(); slice = next_slice()) {
    SYNOD_TRY(writer->append(encoder.append(slice)));
  }
  SYNOD_TRY(writer->append(encoder.end()));
  SYNOD_TRY(writer->end());
  SYNOD_TRY(writer->finish(encoder.ref()));
  return encoder.ref();
}

Error SnapshotDecoder::corrupt(const std::string& what) const {
  return Error{ErrorCode::corrupt, fmt::format("{} at {}: {}", name_, offset_, what)};
}

Result<ByteView> SnapshotDecoder::exactly(std::size_t size) {
  SYNOD_TRY_ASSIGN(const ByteView bytes, window_.bytes(offset_, size));
  if (bytes.size() < size) {
    return corrupt("the file is short");
  }
  return bytes;
}

Result<SnapshotId> SnapshotDecoder::header() {
  SYNOD_TRY_ASSIGN(const ByteView fixed, exactly(header_fixed_size_bytes));
  ByteReader in(fixed);
  if (in.u32() != snapshot_magic || in.u16() != snapshot_format_version || in.u16() != 0) {
    return corrupt("not a snapshot of a known version");
  }
  SnapshotId id;
  id.cluster = ClusterId(in.u64());
  id.slot = Slot(in.u64());
  id.chain = in.u64();
  id.digest = in.u64();
  const std::uint32_t reserved = in.u32();
  const std::uint32_t meta_size = in.u32();
  if (reserved != 0 || meta_size > snapshot_meta_size_bytes_max) {
    return corrupt("header is malformed");
  }
  const std::size_t size = header_fixed_size_bytes + meta_size + 4;
  SYNOD_TRY_ASSIGN(const ByteView all, exactly(size));
  ByteReader tail(all.substr(header_fixed_size_bytes));
  id.meta = Bytes(tail.raw(meta_size));
  if (tail.u32() != crc32c(0, all.substr(0, size - 4))) {
    return corrupt("header fails its checksum");
  }
  offset_ += size;
  ref_.id = id;
  return id;
}

Status SnapshotDecoder::end() {
  SYNOD_TRY_ASSIGN(const ByteView bytes, exactly(end_size_bytes));
  ByteReader in(bytes);
  in.u8();
  const std::uint32_t chunks = in.u32();
  const std::uint64_t content_size = in.u64();
  const std::uint64_t content_hash = in.u64();
  if (in.u32() != crc32c(0, bytes.substr(0, end_size_bytes - 4))) {
    return corrupt("trailer fails its checksum");
  }
  if (chunks != chunks_ || content_size != ref_.content_size_bytes ||
      (hashed_ && content_hash != ref_.content_hash)) {
    return corrupt("content does not match the trailer");
  }
  ref_.content_hash = content_hash;
  offset_ += end_size_bytes;
  SYNOD_TRY_ASSIGN(const ByteView behind, window_.bytes(offset_, 1));
  if (!behind.empty()) {
    return corrupt("bytes after the trailer");
  }
  ref_.file_size_bytes = offset_;
  ended_ = true;
  return {};
}

Result<SnapshotDecoder::Chunk> SnapshotDecoder::chunk() {
  SYNOD_CHECK(!ended_);
  SYNOD_TRY_ASSIGN(const ByteView type, exactly(1));
  const auto kind = static_cast<ChunkType>(type[0]);
  if (kind == ChunkType::end) {
    SYNOD_TRY(end());
    return Chunk{};
  }
  SYNOD_TRY_ASSIGN(const ByteView head, exactly(chunk_header_size_bytes));
  ByteReader in(head);
  in.u8();
  const std::uint32_t content_size = in.u32();
  const std::uint32_t stored_size = in.u32();
  const std::uint32_t crc = in.u32();
  const Bytes sizes(head.substr(0, chunk_header_size_bytes - 4));
  const bool plausible = (kind == ChunkType::raw || kind == ChunkType::zstd) && content_size > 0 &&
                         content_size <= snapshot_chunk_size_bytes_max && stored_size > 0 &&
                         stored_size <= content_size &&
                         (kind == ChunkType::zstd || stored_size == content_size);
  if (!plausible) {
    return corrupt("chunk is malformed");
  }
  SYNOD_TRY_ASSIGN(const ByteView all, exactly(chunk_header_size_bytes + stored_size));
  const ByteView stored = all.substr(chunk_header_size_bytes);
  if (crc != chunk_crc(chunks_, sizes, stored)) {
    return corrupt("chunk fails its checksum");
  }
  offset_ += all.size();
  ++chunks_;
  ref_.content_size_bytes += content_size;
  return Chunk{content_size, kind == ChunkType::zstd, stored};
}

Result<Bytes> SnapshotDecoder::next() {
  SYNOD_TRY_ASSIGN(Bytes content, unpack());
  if (!content.empty()) {
    ref_.content_hash = hash64(content, ref_.content_hash);
  }
  return content;
}

Result<Bytes> SnapshotDecoder::next_unhashed() {
  hashed_ = false;
  return unpack();
}

Result<Bytes> SnapshotDecoder::unpack() {
  SYNOD_TRY_ASSIGN(const Chunk chunk, this->chunk());
  if (!chunk.packed) {
    return Bytes(chunk.stored);
  }
  Bytes content(chunk.content_size, '\0');
  const std::size_t got =
      ZSTD_decompress(content.data(), content.size(), chunk.stored.data(), chunk.stored.size());
  if (ZSTD_isError(got) != 0 || got != content.size()) {
    return corrupt("the previous chunk does not decompress to its declared size");
  }
  return content;
}

Result<std::size_t> SnapshotDecoder::check_next() {
  hashed_ = false;
  SYNOD_TRY_ASSIGN(const Chunk chunk, this->chunk());
  return chunk.content_size;
}

std::string snapshot_name(Slot slot) { return fmt::format("snapshot-{:016x}", slot.value()); }

std::optional<Slot> snapshot_slot(const std::string& name) {
  constexpr std::string_view stem = "snapshot-";
  if (name.size() != stem.size() + 16 || !name.starts_with(stem)) {
    return {};
  }
  std::uint64_t slot = 0;
  for (char c : name.substr(stem.size())) {
    const bool digit = c >= '0' && c <= '9';
    if (!digit && !(c >= 'a' && c <= 'f')) {
      return {};
    }
    slot = slot * 16 + static_cast<std::uint64_t>(digit ? c - '0' : c - 'a' + 10);
  }
  return Slot(slot);
}

Bytes encode_manifest(const std::vector<ManifestEntry>& entries) {
  ByteWriter out;
  out.u32(manifest_magic);
  out.u16(snapshot_format_version);
  out.u16(0);
  out.u32(static_cast<std::uint32_t>(entries.size()));
  for (const ManifestEntry& entry : entries) {
    out.u64(entry.slot.value());
    out.u64(entry.file_size_bytes);
    out.u64(entry.content_size_bytes);
    out.u64(entry.content_hash);
  }
  out.u32(crc32c(0, out.bytes()));
  return out.take();
}

Result<std::vector<ManifestEntry>> decode_manifest(ByteView bytes) {
  const Error bad{ErrorCode::corrupt, "the manifest is malformed"};
  if (bytes.size() < 4) {
    return bad;
  }
  const ByteView content = bytes.substr(0, bytes.size() - 4);
  ByteReader crc(bytes.substr(bytes.size() - 4));
  ByteReader in(content);
  if (crc.u32() != crc32c(0, content) || in.u32() != manifest_magic ||
      in.u16() != snapshot_format_version || in.u16() != 0) {
    return bad;
  }
  const std::uint32_t count = in.u32();
  std::vector<ManifestEntry> entries;
  for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
    ManifestEntry entry;
    entry.slot = Slot(in.u64());
    entry.file_size_bytes = in.u64();
    entry.content_size_bytes = in.u64();
    entry.content_hash = in.u64();
    entries.push_back(entry);
  }
  if (!in.done()) {
    return bad;
  }
  return entries;
}

}  // namespace synod::storage
