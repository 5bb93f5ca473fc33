#include "network/dockerapi/container_logs.h"

#include <algorithm>
#include <charconv>

#include "platform/base/text/strings.h"
#include "platform/base/text/utc.h"

namespace synod::dockerapi {
namespace {

constexpr Duration log_poll_interval = Duration::millis(250);
constexpr std::int64_t tail_bytes_max = 64 << 10;

std::string log_frame(int stream, const std::string& text) {
  std::string frame = {static_cast<char>(stream), 0, 0, 0};
  for (const int shift : {24, 16, 8, 0}) {
    frame += static_cast<char>(text.size() >> shift & 255);
  }
  return frame + text;
}

}  // namespace

ContainerLogs::ContainerLogs(ports::Lane& lane, Source source, const http::Request& request,
                             http::Responder responder)
    : lane_(lane),
      source_(std::move(source)),
      query_(request.query),
      responder_(std::move(responder)) {
  const std::int64_t from = number("tail", -1) < 0 ? 0 : -tail_bytes_max;
  read({from, from});
}

bool ContainerLogs::is_set(const char* name) const {
  const auto found = query_.find(name);
  return found != query_.end() &&
         (found->second == "1" || text::equals_ignoring_case(found->second, "true"));
}

std::int64_t ContainerLogs::number(const char* name, std::int64_t otherwise) const {
  if (const auto found = query_.find(name); found != query_.end()) {
    std::from_chars(found->second.data(), found->second.data() + found->second.size(), otherwise);
  }
  return otherwise;
}

void ContainerLogs::read(LogOffsets from) {
  if (is_over()) {
    return;
  }
  if (stream_ != nullptr && stream_->buffered() != 0) {
    lane_.after(log_poll_interval, scope_.wrap([this, from] { read(from); }));
    return;
  }
  source_.read(source_.task, from, scope_.wrap([this](Result<LogBatch> batch) {
    if (batch) {
      send(*std::move(batch));
    } else if (stream_ != nullptr) {
      stream_->end();
    } else {
      responder_.respond(http::json_response(
          404, R"({"message":"the logs of this container are not on this node"})"));
    }
  }));
}

void ContainerLogs::send(LogBatch batch) {
  const bool is_at_end = batch.lines.empty();
  const std::int64_t since = number("since", 0);
  const std::int64_t until = number("until", 0);
  const std::array wanted = {false, is_set("stdout"), is_set("stderr")};
  std::erase_if(batch.lines, [&](const LogLine& line) {
    return !wanted.at(static_cast<std::size_t>(line.stream)) || line.at_ms / 1000 < since ||
           (until > 0 && line.at_ms / 1000 > until);
  });
  if (stream_ == nullptr) {
    stream_ = responder_.stream(
        {200, {{"Content-Type", "application/vnd.docker.multiplexed-stream"}}, ""});
    if (const std::int64_t tail = number("tail", -1); tail >= 0 && tail < std::ssize(batch.lines)) {
      batch.lines.erase(batch.lines.begin(), batch.lines.end() - tail);
    }
  }
  const bool has_times = is_set("timestamps");
  std::string frames;
  for (const LogLine& line : batch.lines) {
    frames +=
        log_frame(line.stream,
                  has_times ? text::utc_millis(WallTime{line.at_ms}) + " " + line.text : line.text);
  }
  stream_->write_record(frames);
  if (is_at_end && (!is_set("follow") || !source_.is_running() ||
                    (until > 0 && lane_.wall().millis / 1000 > until))) {
    return stream_->end();
  }
  // The pause leaves the Lane to DNS, however much a container prints.
  lane_.after(is_at_end ? log_poll_interval : Duration::millis(10 + std::ssize(batch.lines) / 50),
              scope_.wrap([this, next = batch.next] { read(next); }));
}

}  // namespace synod::dockerapi
