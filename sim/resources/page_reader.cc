#include "sim/resources/page_reader.h"

#include <utility>

namespace synod::sim::resources {
namespace {

constexpr Duration read_patience = Duration::seconds(3);
constexpr Duration read_pause = Duration::millis(500);

}  // namespace

PageReader::PageReader(SimProcess& process, std::vector<ports::Address> servers, std::string path)
    : process_(process), servers_(std::move(servers)), path_(std::move(path)) {
  read();
}

void PageReader::read() {
  scope_.reset();
  status_ = 0;
  body_.clear();
  HttpListener listener;
  listener.on_head = [this](const HttpHead& head) { status_ = head.status; };
  listener.on_body = [this](ByteView bytes) { body_ += bytes; };
  listener.on_end = scope_.wrap([this](const std::string& failure) {
    auto page = json::parse(body_, {.size_bytes_max = 64 << 20, .values_max = SIZE_MAX});
    if (!failure.empty() || status_ != 200 || !page) {
      server_ = (server_ + 1) % servers_.size();
    } else {
      page_ = std::move(page).value();
      ++reads_;
    }
    next(read_pause);
  });
  request_ = std::make_unique<RawHttp>(
      process_, HttpRequest{servers_[server_], "GET", path_, {}, ""}, std::move(listener));
  process_.main_lane().after(read_patience, scope_.wrap([this] {
    server_ = (server_ + 1) % servers_.size();
    next(Duration());
  }));
}

void PageReader::next(Duration pause) {
  scope_.reset();
  process_.main_lane().after(pause, scope_.wrap([this] { read(); }));
}

}  // namespace synod::sim::resources
