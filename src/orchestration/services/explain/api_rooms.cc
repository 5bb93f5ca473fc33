#include "orchestration/services/explain/api_rooms.h"

#include "platform/http/members.h"

#include <fmt/format.h>

namespace synod::services {
namespace {

constexpr Duration room_age_max = Duration::seconds(1);
constexpr Duration room_kept = Duration::seconds(10);
constexpr Duration room_patience = Duration::millis(500);
// Different needs asked about at a time; apps beyond them are told what their offers showed.
constexpr std::size_t needs_max = 50;

}  // namespace

std::optional<RoomFor> read_room(const std::string& text) {
  const auto json = json::parse(text);
  if (!json || !(*json)["text"].is_string()) {
    return std::nullopt;
  }
  return RoomFor{(*json)["fits"].as_int() > 0, std::string((*json)["text"].as_string()),
                 std::string((*json)["advice"].as_string())};
}

void Rooms::look(const std::string& master, const std::set<Need>& needs,
                 std::function<void()> done) {
  const auto at = ports::parse_host_port(master, 0);
  const Instant now = lane_.now();
  std::erase_if(known_, [&](const auto& one) { return now - at_.at(one.first) > room_kept; });
  // Shared by the questions; the last one calls back.
  auto left = std::make_shared<std::size_t>(1);
  const auto one_less = [left, done = std::move(done)] {
    if (--*left == 0) {
      done();
    }
  };
  std::size_t asked = 0;
  for (const Need& need : needs) {
    const auto last = at_.find(need);
    const bool fresh = known_.contains(need) && now - last->second <= room_age_max;
    if (at && !fresh && ++asked <= needs_max) {
      ++*left;
      ask(*at, need, one_less);
    }
  }
  one_less();
}

void Rooms::ask(const ports::HostPort& master, const Need& need, std::function<void()> done) {
  Question& question = questions_[need];
  question.waiting.push_back(std::move(done));
  if (question.call != nullptr) {
    return;
  }
  http::Request request;
  request.target = fmt::format("/synod/v1/explain?cpus={}&mem={}&disk={}&ports={}",
                               static_cast<double>(need.scalars.of("cpus")) / 1000,
                               static_cast<double>(need.scalars.of("mem")) / 1000,
                               static_cast<double>(need.scalars.of("disk")) / 1000, need.ports);
  http::sign(&request.headers, vouch_, access::of_the_cluster());
  http::CallOptions options;
  options.timeout = room_patience;
  question.call = client_.request(
      master, std::move(request), options,
      scope_.wrap([this, need](const Result<http::Response>& answer) { answered(need, answer); }));
}

void Rooms::answered(const Need& need, const Result<http::Response>& response) {
  const auto room = response && response->status == 200 ? read_room(response->body) : std::nullopt;
  if (room) {
    known_[need] = *room;
    at_[need] = lane_.now();
  } else {
    known_.erase(need);
  }
  std::erase_if(at_, [this](const auto& one) { return !known_.contains(one.first); });
  Question question = std::move(questions_.extract(need).mapped());
  for (const auto& done : question.waiting) {
    done();
  }
}

}  // namespace synod::services
