#include "orchestration/content/object.h"

#include <algorithm>
#include <charconv>

#include "platform/base/checksum.h"

namespace synod::content {
namespace {

constexpr std::size_t digest_size = 64;
constexpr std::string_view digest_mark = "@sha256:";
constexpr std::string_view index_header = "synod-content 1\n";

// It becomes the name of a directory.
bool is_namespace(std::string_view name) {
  return !name.empty() && name.size() <= 200 && name.front() != '.' && name.front() != '-' &&
         name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") == std::string_view::npos;
}

}  // namespace

std::string Reference::text() const {
  return std::string(store_host).append("/").append(name_space).append(digest_mark).append(digest);
}

bool is_digest(std::string_view text) {
  return text.size() == digest_size &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::optional<Reference> parse_reference(std::string_view text) {
  const std::size_t name = store_host.size() + 1;
  const std::size_t mark = text.find(digest_mark, name);
  if (mark == std::string_view::npos) {
    return std::nullopt;
  }
  const Reference read{std::string(text.substr(name, mark - name)),
                       std::string(text.substr(mark + digest_mark.size()))};
  return is_namespace(read.name_space) && is_digest(read.digest) && read.text() == text
             ? std::optional(read)
             : std::nullopt;
}

std::string namespace_of(std::string_view place) {
  place.remove_prefix(place.starts_with('/') ? 1 : 0);
  return std::string(place.substr(0, place.find('/')));
}

std::set<Reference> references_in(std::string_view text, const std::string& name_space) {
  const std::string prefix = Reference{name_space, ""}.text();
  std::set<Reference> found;
  for (std::size_t at = text.find(prefix); at != std::string_view::npos;
       at = text.find(prefix, at + 1)) {
    if (const auto one = parse_reference(text.substr(at, prefix.size() + digest_size))) {
      found.insert(*one);
    }
  }
  return found;
}

std::string to_text(const Index& index) {
  std::string text(index_header);
  for (const Chunk& chunk : index) {
    text.append(chunk.digest).append(" ").append(std::to_string(chunk.size)).append("\n");
  }
  return text;
}

Result<Index> parse_index(std::string_view text) {
  const Error malformed{ErrorCode::malformed, "the index of the object is malformed"};
  Index index;
  std::uint64_t total = 0;
  for (std::size_t at = index_header.size(); at < text.size();) {
    const std::string line(text.substr(at, text.find('\n', at) - at));
    at += line.size() + 1;
    if (line.size() <= digest_size || (!index.empty() && index.back().size < chunk_size_min)) {
      return malformed;
    }
    Chunk& chunk = index.emplace_back(Chunk{line.substr(0, digest_size)});
    std::from_chars(line.data() + digest_size + 1, line.data() + line.size(), chunk.size);
    if (!is_digest(chunk.digest) || chunk.size == 0 || chunk.size > chunk_size_max) {
      return malformed;
    }
    total += chunk.size;
    if (total > object_size_max) {
      return Error{ErrorCode::too_large, "an object may have 16 GiB at most"};
    }
  }
  return !index.empty() && to_text(index) == text ? Result<Index>(std::move(index)) : malformed;
}

std::size_t first_chunk_size(ByteView rest) {
  constexpr std::size_t block = 512;  // the files of a tar archive move by multiples of this
  constexpr std::uint32_t blocks_per_cut = 2048;
  const std::size_t most = std::min(rest.size(), chunk_size_max);
  for (std::size_t end = chunk_size_min; end < most; end += block) {
    if (crc32c(0, rest.substr(end - block, block)) % blocks_per_cut == 0) {
      return end;
    }
  }
  return most;
}

}  // namespace synod::content
