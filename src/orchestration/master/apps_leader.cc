#include "orchestration/master/apps_leader.h"

#include "coordination/election/address.h"
#include "coordination/election/detector.h"

namespace synod::master {

namespace {
constexpr Duration apps_look_again = Duration::seconds(1);
}

AppsLeader::AppsLeader(ports::Lane& lane, zkclient::Client& client, const std::string& path,
                       Changed changed)
    : lane_(lane),
      client_(client),
      path_(path + ".services.election"),
      changed_(std::move(changed)) {}

void AppsLeader::look() {
  client_.get_children(path_, scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                       scope_.wrap([this](zkclient::Answer<zkclient::Children> answer) {
                         if (answer.ok()) {
                           read(election::leading_child(answer->names));
                         } else if (answer.error().code == zkwire::Code::no_node) {
                           await_path();
                         } else {
                           look_later();
                         }
                       }));
}

void AppsLeader::look_later() {
  lane_.after(apps_look_again, scope_.wrap([this] { look(); }));
}

// No scheduler of apps has ever stood here.
void AppsLeader::await_path() {
  set("", std::nullopt);
  client_.exists(path_, scope_.wrap([this](const zkwire::WatcherEvent&) { look(); }),
                 scope_.wrap([this](const zkclient::Answer<std::optional<zkwire::Stat>>& answer) {
                   if (!answer.ok()) {
                     look_later();
                   } else if (answer->has_value()) {
                     look();  // made in between
                   }
                 }));
}

void AppsLeader::read(const std::string& name) {
  if (name.empty()) {
    set("", std::nullopt);
    return;
  }
  if (name == name_) {
    return;
  }
  client_.get_data(path_ + '/' + name, nullptr,
                   scope_.wrap([this, name](zkclient::Answer<zkclient::Data> answer) {
                     if (answer.ok()) {
                       set(name, election::candidate_address(answer->data));
                     } else if (answer.error().code != zkwire::Code::no_node) {
                       look_later();  // one that is gone is told by the watch
                     }
                   }));
}

void AppsLeader::set(const std::string& name, std::optional<ports::HostPort> address) {
  if (name != name_) {
    name_ = name;
    changed_(std::move(address));
  }
}

}  // namespace synod::master
