#include "server/dataplane/task_logs.h"

#include <algorithm>

#include "orchestration/agent/io/files.h"
#include "orchestration/agent/io/output_times.h"
#include "orchestration/containerizer/paths.h"
#include "platform/ports/submit.h"

namespace synod::cli {
namespace {

Status add_log_lines(ports::Disk& disk, const std::string& sandbox, int stream,
                     dockerapi::LogBatch* batch) {
  const char* name = stream == 1 ? "stdout" : "stderr";
  std::int64_t& offset = batch->next.at(stream == 1 ? 0 : 1);
  SYNOD_TRY_ASSIGN(
      const agent::Piece piece,
      agent::read_output(
          disk, {.sandbox = sandbox, .relative = name, .offset = offset, .absent_is_empty = true}));
  const std::vector<agent::LineTime> times = agent::times_of(disk, sandbox, name, piece);
  auto time = times.begin();
  std::int64_t at_ms = 0;
  std::size_t begin = 0;
  for (std::uint64_t line = 0; begin < piece.data.size(); ++line) {
    for (; time != times.end() && time->line <= line; ++time) {
      at_ms = time->at_ms;
    }
    const std::size_t end = std::min(piece.data.find('\n', begin), piece.data.size() - 1) + 1;
    if (begin != 0 && piece.data[end - 1] != '\n') {
      break;  // the next piece has all of it
    }
    batch->lines.push_back({stream, at_ms, piece.data.substr(begin, end - begin)});
    begin = end;
  }
  offset = static_cast<std::int64_t>(piece.offset + begin);
  return {};
}

Result<dockerapi::LogBatch> read_task_logs(ports::Disk& disk, const std::string& work_dir,
                                           const std::string& task, dockerapi::LogOffsets from) {
  for (const std::string& agent :
       disk.list(containerizer::sandboxes_directory(work_dir)).value_or({})) {
    if (const auto sandbox = agent::find_sandbox(disk, work_dir, agent, "", task); sandbox) {
      dockerapi::LogBatch batch{{}, from};
      SYNOD_TRY(add_log_lines(disk, sandbox->directory, 1, &batch));
      SYNOD_TRY(add_log_lines(disk, sandbox->directory, 2, &batch));
      std::ranges::stable_sort(batch.lines, {}, &dockerapi::LogLine::at_ms);
      return batch;
    }
  }
  return Error{ErrorCode::not_found, task + " is not on this node"};
}

}  // namespace

dockerapi::ReadLogs task_log_reader(ports::Lane& lane, ports::Lane& files, ports::Disk& disk,
                                    const std::string& work_dir) {
  return [&lane, &files, &disk, work_dir](const std::string& task, dockerapi::LogOffsets from,
                                          auto done) {
    ports::submit(
        lane, files,
        [&disk, work_dir, task, from] { return read_task_logs(disk, work_dir, task, from); },
        std::move(done));
  };
}

}  // namespace synod::cli
