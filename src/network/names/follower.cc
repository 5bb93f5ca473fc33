#include "network/names/follower.h"

#include <algorithm>

#include "network/names/table_json.h"
#include "platform/http/members.h"
#include "platform/ports/entropy.h"

namespace synod::names {
namespace {

constexpr Duration pause_first = Duration::millis(50);
constexpr Duration pause_max = Duration::seconds(2);
constexpr Duration spread_for_each_row = Duration::micros(100);
// Three beats of the server, and some.
constexpr Duration silence_max = Duration::seconds(17);
// No event is longer: the server parts what is.
constexpr std::size_t line_size_max = 64 << 20;

}  // namespace

struct Follower::Coming {
  core::Table table;
  std::string cluster;
};

Follower::Follower(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                   Directory& directory)
    : lane_(lane),
      client_(lane, network, {.tls = tls}),
      directory_(directory),
      backoff_(pause_first, pause_max) {}

Follower::~Follower() { lane_.cancel(retry_); }

std::string Follower::server() const { return is_answered_ ? ports::to_string(asked_) : ""; }

void Follower::follow(std::vector<ports::HostPort> servers) {
  servers_ = std::move(servers);
  if (call_ != nullptr && std::ranges::contains(servers_, asked_)) {
    return;
  }
  call_.reset();
  is_answered_ = false;
  next_ = lane_.entropy().next() % 1024;  // not all at the same one
  backoff_.reset();
  ask();
}

void Follower::follow_only(NameSet names) {
  only_ = std::move(names);
  ask_for_other_names();
}

// Not before the last table has come: else none would, while more and more names are wanted.
void Follower::ask_for_other_names() {
  if (call_ != nullptr && is_complete_ && only_ != asked_only_) {
    lane_.cancel(retry_);
    retry_ = lane_.after(Duration(), scope_.wrap([this] {
      // The same server knows at least as much as we do.
      next_ = static_cast<std::size_t>(std::find(servers_.begin(), servers_.end(), asked_) -
                                       servers_.begin());
      ask();
    }));
  }
}

void Follower::ask() {
  lane_.cancel(retry_);
  if (servers_.empty()) {
    return;
  }
  asked_ = servers_[next_++ % servers_.size()];
  line_.clear();
  event_.clear();
  data_.clear();
  coming_.reset();
  http::Request request;
  request.target = "/synod/v1/table?others=true";
  request.headers = {{"Accept", "text/event-stream"}};
  is_complete_ = false;
  asked_only_ = only_;
  if (only_ && !only_->contains(all_names)) {
    request.method = "POST";
    request.body = json::to_string(json::Value::object({{"only", names_json(*only_)}}));
  }
  if (may_resume_ && directory_.is_known() && !only_ && !directory_.only()) {
    request.target += "&since=" + to_string(directory_.table().version()) +
                      "&cluster=" + http::percent_encode(directory_.cluster());
  }
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  http::CallOptions options;
  options.timeout = Duration::seconds(5);
  options.silence_max = silence_max;
  http::StreamConsumer consumer;
  consumer.on_head =
      scope_.wrap([this](const http::Response& head) { is_answered_ = head.status == 200; });
  consumer.on_body = scope_.wrap([this](ByteView piece) { on_body(piece); });
  consumer.on_end = scope_.wrap([this](const Status& end) {
    if (is_answered_) {
      lane_.log().info("names", "stopped following {}: {}", ports::to_string(asked_),
                       end ? "it closed the stream" : end.error().message);
    }
    ask_later();
  });
  call_ = client_.stream(asked_, std::move(request), options, std::move(consumer));
}

void Follower::ask_later() {
  call_.reset();
  is_answered_ = false;
  lane_.cancel(retry_);
  // All followers of a server lose it at once: the more each will cost, the wider they spread.
  const auto rows = static_cast<std::int64_t>(directory_.table().rows().size());
  const Duration spread =
      is_complete_ ? std::min(spread_for_each_row * rows, pause_max) : Duration();
  const Duration delay = backoff_.next(lane_.entropy().next()) +
                         spread * static_cast<std::int64_t>(lane_.entropy().next() % 1024) / 1024;
  retry_ = lane_.after(delay, scope_.wrap([this] { ask(); }));
}

bool Follower::take_rows(const json::Value& rows) {
  for (const json::Value& one : rows.items()) {
    if (const std::string_view same = one["same"].as_string(); !same.empty()) {
      const core::Row* own = directory_.table().find(same.substr(1));
      if (own == nullptr || own->changed != core::version_of(one["changed"].as_string())) {
        return false;
      }
      coming_->table.take(*own);
    } else if (auto row = row_of(one)) {
      coming_->table.take(std::move(*row));
    }
  }
  return true;
}

void Follower::on_body(ByteView piece) {
  if (!is_answered_) {
    return;  // the text of a refusal
  }
  if (coming_ == nullptr) {
    directory_.heard();
  }
  while (!piece.empty()) {
    const std::size_t end = piece.find('\n');
    line_ += piece.substr(0, end);
    if (end == ByteView::npos) {
      break;
    }
    piece.remove_prefix(end + 1);
    const std::string line = std::exchange(line_, "");
    bool is_well = true;
    if (line.starts_with("event: ")) {
      event_ = line.substr(7);
    } else if (line.starts_with("data: ")) {
      data_ = line.substr(6);
    } else if (line.empty() && !event_.empty()) {
      is_well = on_event(std::exchange(event_, ""), std::exchange(data_, ""));
    }
    if (!is_well) {
      lane_.log().warning("names", "{} sent a malformed message", ports::to_string(asked_));
      return ask_later();
    }
    if (call_ == nullptr) {
      return;  // and the piece with it
    }
  }
  if (line_.size() > line_size_max) {
    ask_later();
  }
}

bool Follower::on_event(const std::string& name, const std::string& data) {
  const auto json = json::parse(data);
  if (!json) {
    return false;
  }
  if (name == "table") {
    coming_ = std::make_unique<Coming>();
    coming_->cluster = std::string((*json)["cluster"].as_string());
  } else if (name == "apps" && coming_ != nullptr) {
    if (!take_rows((*json)["apps"])) {
      may_resume_ = false;  // we saw changes of a leader that its successor did not
      ask_later();
    }
  } else if (name == "complete" && coming_ != nullptr) {
    coming_->table.complete(core::version_of((*json)["version"].as_string()));
    const auto whole = std::move(coming_);
    if (!directory_.replace(std::move(whole->table), whole->cluster, asked_only_)) {
      // It has not heard yet what we know: the others may have.
      lane_.log().info("names", "{} has an older service table than ours",
                       ports::to_string(asked_));
      return ask_later(), true;
    }
    backoff_.reset();
    may_resume_ = true;
    directory_.heard();
    const auto is_app = [](const auto& row) { return !core::is_other(row.first); };
    lane_.log().info("names", "following {}: {} apps", ports::to_string(asked_),
                     std::ranges::count_if(directory_.table().rows(), is_app));
    is_complete_ = true;
    ask_for_other_names();
  } else if (name == "change") {
    const auto change = change_of(*json);
    if (!change) {
      return false;
    }
    if (coming_ != nullptr) {
      coming_->table.apply(*change);
    } else {
      directory_.apply(*change);
    }
  }
  return true;
}

}  // namespace synod::names
