#include "network/names/schedulers.h"

#include <algorithm>
#include <utility>

#include "coordination/election/address.h"
#include "coordination/election/names.h"
#include "platform/json/value.h"

namespace synod::names {
namespace {

constexpr Duration look_again_after = Duration::seconds(1);

}  // namespace

struct Schedulers::Look {
  std::vector<std::string> names;
  std::vector<ports::HostPort> found;
};

Schedulers::Schedulers(ports::Lane& lane, ports::Network& network, zkclient::ConnectString connect,
                       Duration session_timeout, Found found)
    : lane_(lane),
      network_(network),
      connect_(std::move(connect)),
      path_(std::exchange(connect_.path, "") + schedulers_path),
      session_timeout_(session_timeout),
      found_(std::move(found)) {
  begin();
}

void Schedulers::begin() {
  is_watched_ = false;
  zkclient::ClientOptions options;
  options.connect = connect_;
  options.session_timeout = session_timeout_;
  options.follows_members = true;
  client_ = std::make_unique<zkclient::Client>(
      lane_, network_, std::move(options), [this](zkclient::State state) {
        if (state == zkclient::State::expired || state == zkclient::State::closed ||
            state == zkclient::State::auth_failed) {
          lane_.after(look_again_after, scope_.wrap([this] { begin(); }));
        }
      });
  list();
}

void Schedulers::look_later() {
  lane_.after(look_again_after, scope_.wrap([this] { list(); }));
}

void Schedulers::list() {
  zkclient::Watch watch;
  if (!std::exchange(is_watched_, true)) {
    watch = [this](const zkwire::WatcherEvent&) {
      is_watched_ = false;
      list();
    };
  }
  client_->get_children(path_, watch, [this](zkclient::Answer<zkclient::Children> children) {
    if (!children) {
      is_watched_ = false;
      if (children.error().code != zkwire::Code::session_expired) {
        look_later();  // there may never have been any
      }
      return;
    }
    auto look = std::make_shared<Look>();
    for (const std::string& name : children->names) {
      if (election::candidate_sequence(name)) {
        look->names.push_back(name);
      }
    }
    std::sort(look->names.begin(), look->names.end());
    read(look);
  });
}

void Schedulers::read(const std::shared_ptr<Look>& look) {
  if (look->names.empty()) {
    if (!look->found.empty()) {
      found_(look->found);
    }
    return;
  }
  const std::string name = std::move(look->names.back());
  look->names.pop_back();
  client_->get_data(path_ + "/" + name, nullptr,
                    [this, look](zkclient::Answer<zkclient::Data> node) {
                      if (node) {
                        if (auto address = election::candidate_address(node->data)) {
                          look->found.push_back(std::move(*address));
                        }
                      } else if (node.error().code != zkwire::Code::no_node) {
                        return look_later();
                      }
                      read(look);
                    });
}

}  // namespace synod::names
