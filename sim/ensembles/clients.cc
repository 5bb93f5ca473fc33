#include "sim/ensembles/clients.h"

#include <algorithm>

namespace synod::sim::ensembles {

Writer::Writer(SimProcess& process, Servers servers, std::function<void()> acknowledged)
    : process_(process), servers_(std::move(servers)), on_acknowledged_(std::move(acknowledged)) {
  next();
}

void Writer::pause(bool has_failed) {
  scope_.reset();
  process_.main_lane().after(Duration::millis(60), scope_.wrap([this, has_failed] {
    if (has_failed) {
      client_.reset();
    }
    next();
  }));
}

void Writer::next() {
  if (client_ == nullptr) {
    zkclient::ClientOptions options;
    options.connect.servers = servers_();
    if (options.connect.servers.empty()) {
      return pause(true);
    }
    client_ = std::make_unique<zkclient::Client>(process_.main_lane(), process_.network(),
                                                 std::move(options), [](zkclient::State) {});
  }
  process_.main_lane().after(Duration::seconds(2), scope_.wrap([this] { pause(true); }));
  if (finishes_) {
    return read();
  }
  const std::string name = "w" + std::to_string(++written_);
  client_->create("/" + name, "", zkclient::CreateMode::persistent,
                  scope_.wrap([this, name](const zkclient::Answer<zkclient::Created>& answer) {
                    if (answer) {
                      acknowledged_.insert(name);
                      on_acknowledged_();
                    }
                    pause(!answer);
                  }));
}

void Writer::read() {
  const auto compare = [this](const zkclient::Answer<zkclient::Children>& there) {
    if (!there) {
      return pause(true);
    }
    scope_.reset();
    const std::set<std::string> names(there->names.begin(), there->names.end());
    std::ranges::set_difference(acknowledged_, names, std::back_inserter(lost_.emplace()));
  };
  client_->sync("/", scope_.wrap([this, compare](const zkclient::Answer<void>& synced) {
    if (!synced) {
      return pause(true);
    }
    client_->get_children("/", nullptr, scope_.wrap(compare));
  }));
}

void Operator::send(const std::string& method, const std::string& path, const std::string& body) {
  process_.world().note("operator: " + method + " " + path + " " + body);
  request_ = resources::HttpRequest{
      {}, method, path, {{"Idempotency-Key", std::to_string(process_.world().events())}}, body};
  process_.main_lane().post([this] { attempt(); });
}

void Operator::attempt() {
  scope_.reset();
  status_ = 0;
  body_.clear();
  resources::HttpRequest request = request_.value_or(resources::HttpRequest());
  request.to = schedulers_[attempts_ % schedulers_.size()];
  const auto again_after = [this](Duration delay) {
    process_.main_lane().after(delay, scope_.wrap([this] {
      ++attempts_;
      attempt();
    }));
  };
  resources::HttpListener listener;
  listener.on_head =
      scope_.wrap([this](const resources::HttpHead& head) { status_ = head.status; });
  listener.on_body = scope_.wrap([this](ByteView piece) { body_ += piece; });
  listener.on_end = scope_.wrap([this, again_after](const std::string& failure) {
    scope_.reset();
    if (failure.empty() && (status_ / 100 == 2 || status_ / 100 == 4)) {
      request_.reset();
    } else {
      again_after(Duration::millis(100));
    }
  });
  call_ = std::make_unique<resources::RawHttp>(process_, std::move(request), std::move(listener));
  again_after(Duration::seconds(4));
}

}  // namespace synod::sim::ensembles
