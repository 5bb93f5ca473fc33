#include "orchestration/agent/secrets/questions.h"

#include <utility>

namespace synod::agent {
namespace {

// Each has a connection. The handshakes for a burst of starts would keep the master from answering.
constexpr std::size_t in_flight_max = 2;

}  // namespace

Questions::Questions(ports::Lane& lane, ports::Network& network, const ports::Tls& tls,
                     std::function<Master()> master)
    : lane_(lane), client_(lane, network, {.tls = tls}), master_(std::move(master)) {}

void Questions::ask(const char* path, std::string body,
                    std::function<void(Result<http::Response>)> done,
                    const http::CallOptions& options) {
  http::Request request;
  request.method = "POST";
  request.target = path;
  request.headers = {{"Content-Type", "application/json"}};
  request.body = std::move(body);
  waiting_.push_back({std::move(request), options, std::move(done)});
  send_waiting();
}

void Questions::send_waiting() {
  if (std::exchange(asked_, master_().at) != master_().at) {
    in_flight_.clear();
  }
  for (; !waiting_.empty() && in_flight_.size() < in_flight_max; waiting_.pop_front()) {
    Question& next = waiting_.front();
    const std::uint64_t id = ++calls_made_;
    in_flight_.insert(id);
    calls_[id] = client_.request(
        asked_, std::move(next.request), next.options,
        scope_.wrap([this, id, done = std::move(next.done)](Result<http::Response> answer) {
          answered(id, answer);
          done(std::move(answer));
        }));
  }
}

void Questions::answered(std::uint64_t id, const Result<http::Response>& answer) {
  // On a later turn: the call is still running its callback.
  lane_.after(Duration(), scope_.wrap([this, id] {
    calls_.erase(id);
    in_flight_.erase(id);
    send_waiting();
  }));
  if (!answer && in_flight_.contains(id) && asked_ == master_().at) {
    for (const Question& question : std::exchange(waiting_, {})) {
      question.done(answer.error());
    }
  }
}

}  // namespace synod::agent
