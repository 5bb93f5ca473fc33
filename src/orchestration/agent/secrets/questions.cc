#include "orchestration/agent/secrets/questions.h"

#include <utility>

namespace synod::agent {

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
  const std::uint64_t id = ++calls_made_;
  calls_[id] = client_.request(
      master_().at, std::move(request), options,
      scope_.wrap([this, id, done = std::move(done)](Result<http::Response> answer) {
        // On a later turn: it is the one that speaks.
        lane_.after(Duration(), scope_.wrap([this, id] { calls_.erase(id); }));
        done(std::move(answer));
      }));
}

}  // namespace synod::agent
