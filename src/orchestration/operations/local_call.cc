#include "orchestration/operations/local_call.h"

#include <utility>

#include "platform/http/exchanges.h"

namespace synod::operations {
namespace {

class LocalConnection final : public http::Connection {
 public:
  explicit LocalConnection(std::function<void(const http::Response&)> done)
      : done_(std::move(done)) {}

  using Connection::responder;

  bool serves(std::uint64_t) const override { return done_ != nullptr; }
  void watch(std::uint64_t, http::Responder::Watcher watcher) override {
    watcher_ = std::move(watcher);
  }
  void respond(std::uint64_t, http::Response response) override {
    if (watcher_) {
      watcher_(&response, false);
    }
    std::exchange(done_, nullptr)(response);
  }

  void drain() override {}
  void abandon() override {}
  bool begin_stream(std::uint64_t, http::Response, http::StreamHead) override { return false; }
  void send_head(std::uint64_t) override {}
  bool write_record(std::uint64_t, ByteView) override { return false; }
  void end_stream(std::uint64_t) override {}
  void cut(std::uint64_t) override {}
  std::size_t buffered(std::uint64_t) const override { return 0; }
  void on_gone(std::uint64_t, std::function<void()>) override {}
  void on_drained(std::uint64_t, std::function<void()>) override {}
  void read_body(std::uint64_t, std::function<void(ByteView)>, std::function<void()>) override {}
  void hold_body(std::uint64_t, bool) override {}

 private:
  std::function<void(const http::Response&)> done_;
  http::Responder::Watcher watcher_;
};

}  // namespace

std::shared_ptr<void> call_locally(const http::Handler& handler, http::Request request,
                                   std::function<void(const http::Response&)> done) {
  auto connection = std::make_shared<LocalConnection>(std::move(done));
  handler(std::move(request), connection->responder(1));
  return connection;
}

}  // namespace synod::operations
