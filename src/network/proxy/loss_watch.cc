#include "network/proxy/loss_watch.h"

#include <algorithm>

#include "network/names/core/primary.h"
#include "platform/ports/sockets/tcp_controls.h"

namespace synod::proxy {
namespace {

constexpr Duration loss_check_interval = Duration::millis(250);
constexpr Duration loss_probe_timeout = Duration::millis(2500);  // allows for one lost SYN

}  // namespace

LossWatch::Registration::Registration(std::shared_ptr<Watched> watched, ports::Stream& stream)
    : watched_(std::move(watched)), stream_(stream) {
  watched_->streams.insert(&stream_);
}

LossWatch::Registration::~Registration() { watched_->streams.erase(&stream_); }

LossWatch::~LossWatch() {
  cluster_.lane.cancel(timer_);
  for (const auto& [id, watched] : watched_) {
    watched->probe.reset();
  }
}

std::unique_ptr<LossWatch::Registration> LossWatch::watch(const std::string& app,
                                                          const names::core::Instance& instance,
                                                          ports::Stream& stream) {
  std::shared_ptr<Watched>& watched = watched_[instance.id];
  if (watched == nullptr) {
    watched = std::make_shared<Watched>();
    watched->app = app;
    watched->agent_name = instance.host + ".agent";
    watched->address = stream.peer().address;
    watched->had_agent = has_agent(*watched);
  }
  ports::keep_alive(stream);
  schedule_tick();
  return std::make_unique<Registration>(watched, stream);
}

void LossWatch::schedule_tick() {
  if (timer_ == ports::TimerId()) {
    timer_ = cluster_.lane.after(loss_check_interval, [this] { tick(); });
  }
}

void LossWatch::tick() {
  timer_ = {};
  std::erase_if(watched_, [](const auto& one) { return one.second->streams.empty(); });
  for (const auto& [id, watched] : watched_) {
    judge(id, *watched);
  }
  if (!watched_.empty()) {
    schedule_tick();
  }
}

bool LossWatch::has_agent(const Watched& watched) const {
  const names::core::Row* row = cluster_.table.find_other(watched.agent_name);
  return row != nullptr && std::ranges::any_of(row->instances, [&watched](const auto& one) {
           return one.second.address == watched.address.host;
         });
}

void LossWatch::judge(const std::string& id, Watched& watched) {
  const names::core::Row* row = cluster_.table.find(watched.app);
  const auto reset = [&](const char* why) {
    cluster_.lane.log().info("proxy", "resetting {} connections to {} at {}: {}",
                             watched.streams.size(), id, watched.address.host, why);
    for (ports::Stream* stream : std::exchange(watched.streams, {})) {
      ports::reset(*stream);
    }
  };
  if (row != nullptr && names::core::is_former_primary(*row, id)) {
    reset("it is no longer the primary");
  } else if (row != nullptr && row->instances.contains(id)) {
    watched.probe.reset();  // it may have come back with its agent
    watched.is_silent = false;
    watched.had_agent = watched.had_agent || has_agent(watched);
  } else if (watched.is_silent || (watched.had_agent && !has_agent(watched))) {
    reset("its node is lost");
  } else if (watched.probe == nullptr) {
    // A machine that has restarted refuses the probe, and resets a connection that it hears of.
    for (ports::Stream* stream : watched.streams) {
      ports::keep_alive(*stream, Duration::seconds(1), Duration::seconds(2));
    }
    watched.probe =
        cluster_.network.dial(cluster_.lane, watched.address, {.timeout = loss_probe_timeout},
                              [&watched](const Result<std::unique_ptr<ports::Stream>>& stream) {
                                watched.is_silent = !stream && is_loss(stream.error());
                              });
  }
}

}  // namespace synod::proxy
