// Somebody who wants one app, and asks for a version of it until a scheduler takes that.
#pragma once

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "platform/ports/scope.h"
#include "sim/machine.h"
#include "sim/resources/raw_http.h"

namespace synod::sim {

// Asks for a version of the app until a scheduler takes it.
class Changer {
 public:
  Changer(SimProcess& process, std::vector<ports::Address> schedulers, int command,
          std::size_t instances)
      : Changer(process, std::move(schedulers), "web",
                fmt::format(R"({{"cmd":"sleep 100000; exit 0; task web/{} 100 32000","cpus":0.1,)"
                            R"("mem":32,"instances":{}}})",
                            command, instances)) {}
  Changer(SimProcess& process, std::vector<ports::Address> schedulers, std::string app,
          std::string definition)
      : process_(process),
        schedulers_(std::move(schedulers)),
        app_(std::move(app)),
        definition_(std::move(definition)) {
    ask();
  }
  bool done() const { return done_; }

 private:
  void ask() {
    scope_.reset();
    resources::HttpRequest request;
    request.to = schedulers_[asked_++ % schedulers_.size()];
    request.method = "PUT";
    request.path = "/v2/apps/" + app_ + "?force=true";
    request.body = definition_;
    resources::HttpListener listener;
    listener.on_head = [this](const resources::HttpHead& head) {
      done_ = done_ || head.status / 100 == 2;
    };
    listener.on_body = [](ByteView) {};
    listener.on_end = scope_.wrap([this](const std::string&) { ask_later(Duration::millis(100)); });
    request_ =
        std::make_unique<resources::RawHttp>(process_, std::move(request), std::move(listener));
    process_.main_lane().after(Duration::seconds(3),
                               scope_.wrap([this] { ask_later(Duration()); }));
  }
  void ask_later(Duration pause) {
    scope_.reset();
    if (!done_) {
      process_.main_lane().after(pause, scope_.wrap([this] { ask(); }));
    }
  }

  SimProcess& process_;
  std::vector<ports::Address> schedulers_;
  std::string app_;
  std::string definition_;
  std::size_t asked_ = 0;
  bool done_ = false;
  std::unique_ptr<resources::RawHttp> request_;
  ports::Scope scope_;  // of one request
};

}  // namespace synod::sim
