#include "orchestration/agent/io/files.h"

#include <algorithm>
#include <sstream>
#include <vector>

#include "platform/base/text/strings.h"
#include "platform/json/utf8.h"

namespace synod::agent {

namespace {

// Length of the UTF-8 sequence that begins with `lead`; 0 if none does.
std::size_t sequence_length(unsigned char lead) {
  if (lead < 0x80) {
    return 1;
  }
  if (lead >= 0xc2 && lead <= 0xdf) {
    return 2;
  }
  if (lead >= 0xe0 && lead <= 0xef) {
    return 3;
  }
  return lead >= 0xf0 && lead <= 0xf4 ? 4 : 0;
}

bool is_continuation(char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U; }

// How many bytes at the end are the beginning of a character that is not complete.
std::size_t cut_at_end(ByteView bytes) {
  for (std::size_t back = 1; back <= std::min<std::size_t>(3, bytes.size()); ++back) {
    const char c = bytes[bytes.size() - back];
    if (is_continuation(c)) {
      continue;
    }
    return sequence_length(static_cast<unsigned char>(c)) > back ? back : 0;
  }
  return 0;
}

std::string join(const std::vector<std::string>& parts, std::size_t from) {
  std::string text;
  for (std::size_t i = from; i < parts.size(); ++i) {
    text += (text.empty() ? "" : "/") + parts[i];
  }
  return text;
}

}  // namespace

Result<Piece> read_piece(ports::Disk& disk, const PieceRequest& request) {
  Piece piece;
  auto file = disk.open_beneath(request.sandbox, request.relative);
  if (!file) {
    if (request.absent_is_empty && file.error().code == ErrorCode::not_found) {
      return piece;
    }
    return file.error();
  }
  SYNOD_TRY_ASSIGN(piece.size, (*file)->size());
  if (request.offset < 0) {
    const auto back = static_cast<std::uint64_t>(-(request.offset + 1)) + 1;
    piece.offset = piece.size - std::min(back, piece.size);
  } else {
    piece.offset = std::min(static_cast<std::uint64_t>(request.offset), piece.size);
  }
  const std::uint64_t length = std::min(request.length, piece.size - piece.offset);
  SYNOD_TRY_ASSIGN(piece.data, (*file)->read_at(piece.offset, static_cast<std::size_t>(length)));
  if (request.whole_characters) {
    // A tail that stays incomplete at the end of the file is given as it is, or it would be asked
    // for without end.
    const std::size_t cut = cut_at_end(piece.data);
    if (cut < piece.data.size()) {
      piece.data.resize(piece.data.size() - cut);
    }
  }
  piece.next_offset = piece.offset + piece.data.size();
  return piece;
}

namespace {

// As its executor's index has it (orchestration/executor/output_file.h); without one there is the
// one file.
struct OutputPart {
  std::uint64_t begin = 0;
  std::string name;
};

constexpr std::size_t index_size_max = 64 << 10;

std::string read_index(ports::Disk& disk, const PieceRequest& request) {
  const auto file = disk.open_beneath(request.sandbox, "." + request.relative);
  const auto text = file ? (*file)->read_at(0, index_size_max) : Result<Bytes>(Bytes());
  return text ? *text : "";
}

std::vector<OutputPart> parts_in(const std::string& index, const std::string& name) {
  std::vector<OutputPart> parts;
  std::istringstream words(index);
  for (OutputPart part; words >> part.begin >> part.name;) {
    parts.push_back(part);
  }
  // The task may have written it.
  const bool in_order = std::is_sorted(
      parts.begin(), parts.end(), [](const auto& a, const auto& b) { return a.begin < b.begin; });
  return parts.empty() || !in_order ? std::vector<OutputPart>{{0, name}} : parts;
}

Result<Piece> read_part(ports::Disk& disk, PieceRequest request, const OutputPart& part) {
  request.relative = part.name;
  request.absent_is_empty = false;
  const auto begin = static_cast<std::int64_t>(part.begin);
  request.offset = std::max<std::int64_t>(request.offset - begin, 0);
  SYNOD_TRY_ASSIGN(Piece piece, read_piece(disk, request));
  piece.offset += part.begin;
  piece.next_offset += part.begin;
  piece.size += part.begin;
  return piece;
}

// not_found: its files are just being moved.
Result<Piece> read_by(ports::Disk& disk, PieceRequest request, std::vector<OutputPart> parts) {
  PieceRequest nothing = request;
  nothing.length = 0;
  SYNOD_TRY_ASSIGN(const Piece last, read_part(disk, nothing, parts.back()));
  if (request.offset < 0) {
    request.offset =
        std::max<std::int64_t>(static_cast<std::int64_t>(last.size) + request.offset, 0);
  }
  const auto offset = static_cast<std::uint64_t>(request.offset);
  while (parts.size() > 1 && parts[1].begin <= offset) {
    parts.erase(parts.begin());
  }
  for (const OutputPart& part : parts) {
    auto piece = read_part(disk, request, part);
    if (piece) {
      piece->size = std::max(piece->size, last.size);
      return piece;
    }
    if (piece.error().code != ErrorCode::not_found) {
      return piece.error();
    }
  }
  return Error{ErrorCode::not_found, "the log is being rotated"};
}

}  // namespace

Result<Piece> read_output(ports::Disk& disk, const PieceRequest& request) {
  constexpr int tries_max = 3;
  Result<Piece> piece = Piece();
  for (int i = 0; i < tries_max; ++i) {
    const std::string index = read_index(disk, request);
    piece = read_by(disk, request, parts_in(index, request.relative));
    // Else a file of that name may have been another one.
    if (read_index(disk, request) == index) {
      break;
    }
  }
  if (!piece && piece.error().code == ErrorCode::not_found && request.absent_is_empty) {
    Piece none;
    none.offset = none.next_offset = none.size =
        static_cast<std::uint64_t>(std::max<std::int64_t>(request.offset, 0));
    return none;
  }
  return piece;
}

bool is_part_of_output(const std::string& name) {
  return name == ".stdout" || name == ".stderr" || name == ".times" ||
         name.starts_with(".stdout@") || name.starts_with(".stderr@");
}

std::string printable(ByteView bytes, std::uint64_t* replaced) {
  std::string text;
  text.reserve(bytes.size());
  std::size_t at = 0;
  while (at < bytes.size()) {
    const std::size_t begin = at;
    if (json::decode_utf8(bytes, at)) {
      text.append(bytes.substr(begin, at - begin));
    } else {
      text += "\xef\xbf\xbd";  // U+FFFD
      if (replaced != nullptr) {
        *replaced += at - begin;
      }
    }
  }
  return text;
}

Result<FoundSandbox> find_sandbox(ports::Disk& disk, const std::string& work_dir,
                                  const std::string& agent_id, const std::string& framework_id,
                                  const std::string& task_id) {
  const std::string base = work_dir + "/slaves/" + agent_id + "/frameworks";
  std::vector<std::string> frameworks{framework_id};
  if (framework_id.empty()) {
    auto names = disk.list(base);
    frameworks = names ? std::move(*names) : std::vector<std::string>{};
  }
  for (const std::string& framework : frameworks) {
    const std::string runs = base + "/" + framework + "/executors/" + task_id + "/runs";
    const auto names = disk.list(runs);
    if (names && !names->empty()) {
      return FoundSandbox{framework, task_id, names->back(), runs + "/" + names->back()};
    }
  }
  return Error{ErrorCode::not_found, "no sandbox of task " + task_id + " is on this agent"};
}

std::optional<SandboxPath> split_path(const std::string& work_dir, const std::string& agent_id,
                                      const std::string& path) {
  const std::string slaves = work_dir + "/slaves/";
  std::vector<std::string> parts;
  if (path.rfind(slaves, 0) == 0) {
    parts = text::to_strings(text::fields(path.substr(slaves.size()), "/"));
  } else if (path.rfind("/frameworks/", 0) == 0 || path.rfind("frameworks/", 0) == 0) {
    parts = text::to_strings(text::fields(path, "/"));
    parts.insert(parts.begin(), agent_id);
  }
  // agent / frameworks / F / executors / E / runs / C / ...
  constexpr std::size_t depth = 7;
  if (parts.size() < depth || parts[1] != "frameworks" || parts[3] != "executors" ||
      parts[5] != "runs" || std::ranges::contains(parts, "..")) {
    return std::nullopt;
  }
  const std::vector<std::string> head(parts.begin(), parts.begin() + depth);
  if (std::ranges::contains(head, ".")) {
    return std::nullopt;  // the names would not be those of the sandbox that it leads to
  }
  return SandboxPath{slaves + join(head, 0), join(parts, depth), parts[2], parts[4]};
}

}  // namespace synod::agent
