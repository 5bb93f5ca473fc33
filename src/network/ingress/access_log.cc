#include "network/ingress/access_log.h"

#include <fmt/format.h>

#include <utility>

#include "platform/base/text/utc.h"
#include "platform/json/writer.h"
#include "platform/ports/submit.h"

namespace synod::ingress {
namespace {

constexpr Duration batch_interval = Duration::millis(100);
constexpr std::size_t pending_lines_size_max = 8 << 20;

// A client may send bytes that are no UTF-8.
std::string as_ascii(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (const auto byte = static_cast<unsigned char>(c); byte < 0x80) {
      out += c;
    } else {
      out += fmt::format("%{:02X}", byte);
    }
  }
  return out;
}

}  // namespace

std::string access_log_line(const proxy::FinishedRequest& finished, WallTime now) {
  const http::ProxiedRequest& request = finished.request;
  const std::string_view target = request.target;
  json::Writer out;
  out.begin_object()
      .field("time", text::utc_millis(now))
      .field("client", finished.client)
      .field("forwarded_for", as_ascii(request.headers.get("X-Forwarded-For")))
      .field("protocol", finished.protocol)
      .field("https", request.is_https)
      .field("method", request.method)
      .field("host", request.host)
      .field("path", as_ascii(target.substr(0, target.find('?'))))
      .field("status", finished.status)
      .field("duration_ms", static_cast<double>(finished.took.micros()) / 1000)
      .field("bytes_in", finished.bytes_in)
      .field("bytes_out", finished.bytes_out)
      .field("app", finished.app.empty() ? "" : "/" + std::string(finished.app))
      .field("instance", finished.instance)
      .field("user_agent", as_ascii(request.headers.get("User-Agent")))
      .end_object();
  return out.take() + "\n";
}

AccessLog::AccessLog(ports::Lane& lane, ports::Lane& writer, Write write)
    : lane_(lane), writer_(writer), write_(std::move(write)) {}

AccessLog::~AccessLog() {
  if (!pending_.empty()) {
    writer_.post([write = write_, lines = std::move(pending_)] { (void)write(lines); });
  }
}

void AccessLog::add(const proxy::FinishedRequest& finished) {
  if (pending_.size() > pending_lines_size_max) {
    ++dropped_;
    return;
  }
  pending_ += access_log_line(finished, lane_.wall());
  schedule();
}

void AccessLog::schedule() {
  if (pending_.empty() || std::exchange(is_busy_, true)) {
    return;
  }
  lane_.after(batch_interval, scope_.wrap([this] {
    ports::submit(
        lane_, writer_,
        [write = write_, lines = std::exchange(pending_, {})] { return write(lines); },
        scope_.wrap([this](const Status& status) { on_written(status); }));
  }));
}

void AccessLog::on_written(const Status& status) {
  if (!status && !is_failing_) {
    lane_.log().warning("ingress", "access log lines are lost: {}", status.error().message);
  }
  is_failing_ = !status;
  if (dropped_ != 0) {
    lane_.log().warning("ingress", "the access log is too slow: dropped {} lines",
                        std::exchange(dropped_, 0));
  }
  is_busy_ = false;
  schedule();
}

}  // namespace synod::ingress
