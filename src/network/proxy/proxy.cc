#include "network/proxy/proxy.h"

#include <utility>

#include "network/proxy/client_connection.h"
#include "network/proxy/context.h"

namespace synod::proxy {
namespace {

constexpr Duration tick_interval = Duration::millis(250);

}  // namespace

bool speaks_http2(const names::core::Port& port) {
  return port.name == "grpc" || port.name == "h2c";
}

Proxy::Proxy(const Cluster& cluster, const Options& options)
    : context_(std::make_unique<Context>(cluster, options)) {}

Proxy::~Proxy() { context_->lane().cancel(timer_); }

void Proxy::serve(std::unique_ptr<ports::Stream> stream) {
  SYNOD_CHECK(context_->options().router != nullptr);
  add(std::move(stream), {}, {});
}

void Proxy::serve(std::unique_ptr<ports::Stream> stream, Destination to,
                  std::shared_ptr<const std::string> caller, std::function<void()> on_closed) {
  Client client;
  client.destination = std::move(to);
  client.caller = std::move(caller);
  add(std::move(stream), std::move(client), std::move(on_closed));
}

void Proxy::add(std::unique_ptr<ports::Stream> stream, Client client,
                std::function<void()> on_closed) {
  const std::uint64_t number = ++accepted_;
  client.key = "#" + std::to_string(number);
  clients_[number] = std::make_unique<ClientConnection>(
      *context_, std::move(client), std::move(stream),
      [this, number, on_closed = std::move(on_closed)] {
        context_->dispose(std::move(clients_.extract(number).mapped()));
        if (on_closed) {
          on_closed();
        }
      });
  schedule_tick();
}

void Proxy::refresh(const std::string& app) { context_->refresh(app); }

void Proxy::drain() { context_->drain(); }

void Proxy::schedule_tick() {
  if (timer_ == ports::TimerId()) {
    timer_ = context_->lane().after(tick_interval, [this] { tick(); });
  }
}

void Proxy::tick() {
  timer_ = {};
  const Instant now = context_->lane().now();
  context_->pool().tick(now);
  for (const auto& [number, client] : clients_) {
    client->tick(now);
  }
  if (!clients_.empty() || !context_->pool().is_empty()) {
    schedule_tick();
  }
}

}  // namespace synod::proxy
