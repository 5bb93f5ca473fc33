#include "orchestration/agent/runner/identity_copy.h"

#include "orchestration/agent/core/record.h"
#include "platform/base/checksum.h"
#include "platform/base/text/base64.h"
#include "platform/base/text/strings.h"

namespace synod::agent {
namespace {

constexpr std::size_t identity_size_max = 64 << 20;
constexpr char agent_named_kind = 1;
constexpr char resources_kept_kind = 13;

std::string identity_line(const Bytes& record) {
  return text::to_base64url(record) + " " + std::to_string(crc32c(0, record));
}

}  // namespace

Result<std::vector<Bytes>> IdentityCopy::read() const {
  SYNOD_TRY_ASSIGN(const Bytes content, ports::read_file(disk_, path_, identity_size_max));
  std::vector<Bytes> records;
  for (const std::string_view line : text::split(text::trim(content), '\n')) {
    const Bytes bytes = text::from_base64url(line.substr(0, line.find(' '))).value_or("");
    if (identity_line(bytes) != line) {
      return Error{ErrorCode::corrupt, "it is damaged"};
    }
    SYNOD_TRY_ASSIGN(core::Record record, core::decode_record(bytes));
    // An outdated copy must delete no volume.
    if (auto* kept = std::get_if<core::ResourcesKept>(&record)) {
      kept->leaving.clear();
    }
    records.push_back(core::encode(record));
  }
  return records;
}

Status IdentityCopy::reconcile(storage::OpenedJournal& opened) {
  if (opened.records.empty()) {
    if (auto kept = read(); kept) {
      SYNOD_TRY(opened.journal->compact(*kept));
      opened.records = *std::move(kept);
      log_.warning("agent", "the journal is lost; its id and volumes are taken from {}", path_);
    } else if (kept.error().code != ErrorCode::not_found) {
      log_.error("agent", "starting as a new agent, without {}: {}", path_, kept.error().message);
    }
  }
  for (const Bytes& record : opened.records) {
    note(record);
  }
  write();
  return {};
}

void IdentityCopy::note(const Bytes& record) {
  if (record.starts_with(agent_named_kind) || record.starts_with(resources_kept_kind)) {
    records_[record.front()] = record;
    is_dirty_ = true;
  }
}

void IdentityCopy::write() {
  if (!is_dirty_) {
    return;
  }
  std::string content;
  for (const auto& [kind, record] : records_) {
    content += identity_line(record) + "\n";
  }
  is_dirty_ = !ports::write_file_atomically(disk_, path_, content);
}

}  // namespace synod::agent
